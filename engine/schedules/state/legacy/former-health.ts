import { OUTCOMES_LEVEL, SUCCESS_LEVEL, V1_LEVEL } from "../../../model/feature-level.ts";
import type { UnixMillis } from "../../../model/ids.ts";
import { flag, group, number, omittable, text } from "../../../state/store/record-fields.ts";

/** `since` and `at` are the end and the time of the first run that held it. The others are of the last. */
type HeldWork = {
  readonly since: UnixMillis;
  readonly at: UnixMillis;
  readonly detail: string;
  readonly isSuccess: boolean;
};

/** Fields of a schedule's health that only earlier levels have set. A stored record may still have them. */
export const FORMER_HEALTH = {
  /** Below `RUN_RECORDS_LEVEL`: the time that the latest successful run stood for. The import of runs clears it. */
  succeededFor: omittable(V1_LEVEL, number<UnixMillis>()),
  /** Below `OUTCOMES_LEVEL`: the start of the last examined deadline's day, or 0. Nothing reads it. */
  deadlineDayFrom: omittable(SUCCESS_LEVEL, number()),
  /** Below `OUTCOMES_LEVEL`: the runs that held their cursor. Nothing reads it. */
  heldWork: omittable(
    SUCCESS_LEVEL,
    group<HeldWork>({ since: number(), at: number(), detail: text(), isSuccess: flag() }),
  ),
  /** Below `OVERDUE_LEVEL`: the last due time at which the previous run lacked a node. The end of a job that has run clears it. */
  starved: omittable(OUTCOMES_LEVEL, group({ at: number(), index: number() })),
};
