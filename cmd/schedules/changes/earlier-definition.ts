import type { Schedule, ScheduleChange } from "../../../engine/client/client.ts";
import { ok, type Result } from "../../../engine/lib/result.ts";
import { failWith, type NlError } from "../../../engine/model/error-code.ts";
import { integerFlag } from "../../cli/args.ts";

/** A response of `getScheduleChanges`. */
export type Recorded = {
  readonly schedule?: Schedule | undefined;
  readonly changes?: { readonly items: readonly ScheduleChange[] } | undefined;
};

/** Without a number, the last change. */
type Selection = { readonly name: string; readonly number: number | null };

type Definition = NonNullable<Schedule["definition"]>;

type ReadableChange = ScheduleChange & {
  readonly before: Schedule & { readonly definition: Definition };
};

export type Undo = {
  readonly number: number;
  readonly definition: Definition;
  /** The end of the pause that the undo restores, which is no part of the definition. */
  readonly pausedUntil: number | undefined;
  /** The selected change, and those after it. */
  readonly reverted: readonly [ReadableChange, ...ScheduleChange[]];
};

export const changeFlag = (description: string) =>
  integerFlag(description, { min: 1, max: 1_000_000_000 });

export const userOf = (principal: string): string => principal.replace(/^user\//, "");

export function selectChange(
  { changes }: Recorded,
  { name, number }: Selection,
): Result<ReadableChange, NlError> {
  const change = changes?.items.findLast((one) => number === null || one.number === number);
  if (change === undefined) {
    return number === null
      ? failWith(
          "not_found",
          `schedule ${name} has no recorded change`,
          "nl help schedule-edits lists what is recorded",
        )
      : failWith(
          "not_found",
          `schedule ${name} has no recorded change ${number}`,
          `nl schedule changes ${name}`,
        );
  }
  if (change.kind === "added") {
    const message = `schedule ${name} did not exist before change ${change.number}`;
    const hint = `remove it with nl schedule rm ${name}, or pass --before N from nl schedule changes ${name}`;
    return failWith("wrong_state", message, hint);
  }
  const { before, principal } = change;
  if (before?.definition === undefined) {
    const message = `schedule ${name} belonged to ${userOf(principal)} before change ${change.number}`;
    const hint = `that user or an administrator can print it: ${exportCommand(name, change)}`;
    return failWith("forbidden", message, hint);
  }
  return ok({ ...change, before: { ...before, definition: before.definition } });
}

/**
 * What an undo sends. The project stays as it is, or as it was at the removal. So does the pause,
 * unless a reverted edit has changed it.
 */
export function planUndo(recorded: Recorded, selection: Selection): Result<Undo, NlError> {
  const change = selectChange(recorded, selection);
  if (!change.ok) return change;
  const { number, at, obstacle, before } = change.value;
  if (obstacle !== "") {
    const message = `cannot undo change ${number} of schedule ${selection.name}: ${obstacle}`;
    const hint = `review the definition, and apply it as a file: ${exportCommand(selection.name, change.value)}`;
    return failWith("wrong_state", message, hint);
  }
  if (selection.number === null && (recorded.schedule?.updatedAt ?? 0) > at) {
    const { name } = selection;
    const message = `cannot undo the last edit of schedule ${name}: nl has not recorded it (nl help schedule-edits)`;
    const hint = `to revert the change before it, which nl schedule changes ${name} shows: nl schedule undo ${name} --before ${number}`;
    return failWith("wrong_state", message, hint);
  }
  const removed = recorded.schedule ? undefined : recorded.changes?.items.at(-1)?.before;
  const later = recorded.changes?.items.filter((one) => one.number > number) ?? [];
  const reverted = [change.value, ...later] as const;
  const earlier = reverted.some((one) => one.changesPause) ? before : removed;
  const [paused, pausedUntil] = [earlier?.definition?.paused, earlier?.pausedUntil];
  const project = removed?.definition?.project;
  return ok({
    number,
    reverted,
    pausedUntil,
    definition: { ...before.definition, paused, project },
  });
}

const exportCommand = (name: string, { number }: ScheduleChange): string =>
  `nl schedule export ${name} --before ${number}`;
