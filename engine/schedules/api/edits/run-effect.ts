import type { RunEffect } from "../../../../proto/gen/nl/v1/schedules.ts";
import { localTime } from "../../../lib/time/local-time.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import type { Schedule } from "../../state/schedule.ts";

/** One schedule before and after a command. */
export type Edit = {
  readonly view: ClusterView;
  readonly now: UnixMillis;
  readonly before: Schedule;
  readonly after: Schedule;
};

type Named = Pick<Schedule, "id" | "timezone">;

/** `count` is given if `instants` has only the first of them. */
type Runs = { readonly of: Named; readonly instants: readonly number[]; readonly count?: number };

export type EffectKind =
  | "dropped"
  | "owed"
  | "repeated"
  | "released"
  | "held"
  | "stale"
  | "running"
  | "skipped"
  | "replaced"
  | "carried"
  | "expiring"
  | "kept";

const NAMED_MAX = 3;

/** Nothing if there are no runs. `predicate` continues a sentence whose subject they are. */
export function effectOn(runs: Runs, kind: EffectKind, predicate: string): RunEffect[] {
  const instants = runs.instants.toSorted((a, b) => a - b);
  const { of, count = instants.length } = runs;
  if (instants.length === 0) return [];
  const named = instants.slice(0, NAMED_MAX).map((at) => localTime(at, of.timezone));
  const more = count > named.length ? ` and ${count - named.length} more` : "";
  const subject = `the ${count === 1 ? "run" : "runs"} of ${of.id} for ${named.join(", ")}${more}`;
  return [{ kind, schedule: of.id, instants, message: `${subject} ${predicate}` }];
}
