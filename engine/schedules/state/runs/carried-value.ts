import { CARRY_LEVEL } from "../../../model/feature-level.ts";
import type { JobId } from "../../../model/ids.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { text } from "../../../state/store/record-fields.ts";
import { recordKind } from "../../../state/store/record-kind.ts";
import { historyOf } from "./run-history.ts";
import { EARLIER_SUCCESS, type HistoryKey, SCHEDULED_RUN } from "./scheduled-run.ts";

/**
 * A value of `NL_PREVIOUS_RESULT`. Runs refer to it, because thousands of polls can receive the same
 * one. It is deleted when its job is, and no run or history refers to it.
 */
type CarriedValue = {
  readonly id: string;
  /** The job that returned it; empty if a user set it. */
  readonly jobId: JobId | "";
  readonly text: string;
};

export const CARRIED_VALUE = recordKind<CarriedValue>({
  name: "carried-value",
  number: 93,
  level: CARRY_LEVEL,
  deletion: "by-command",
  isRestored: true,
  fields: { id: text(), jobId: text(), text: text() },
});

/** A value can outlive the tombstone that keeps the id of its job from being used again. */
export const valueId = ({ id, submittedIndex }: Job): string => `${submittedIndex} ${id}`;

export const valueText = (view: ClusterView, id: string | undefined): string | undefined =>
  id === undefined ? undefined : view.records(CARRIED_VALUE).get(id)?.text;

/** Call after references to these values of a schedule were removed. */
export function releaseValues(
  applying: Applying,
  key: HistoryKey,
  ids: readonly (string | undefined)[],
): void {
  const { state } = applying;
  for (const id of ids) {
    const value = id === undefined ? undefined : state.records(CARRIED_VALUE).get(id);
    if (value === undefined) continue;
    const job = value.jobId === "" ? undefined : state.jobs.get(value.jobId);
    const isUsed =
      (job !== undefined && valueId(job) === id) ||
      state.index(SCHEDULED_RUN).refersTo(value.id) ||
      state.index(EARLIER_SUCCESS).refersTo(value.id) ||
      historyOf(state, key)?.carried?.valueId === id;
    if (!isUsed) applying.remove(CARRIED_VALUE, value.id);
  }
}
