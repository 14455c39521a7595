import { ACKNOWLEDGED_FAILURE_LEVEL } from "../../model/feature-level.ts";
import type { JobId, UnixMillis } from "../../model/ids.ts";
import { flag, number, omittable, text } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** A job that failed permanently. The record stays until the job is rerun or dismissed. */
export type DeadLetter = {
  readonly id: JobId;
  readonly failedAt: UnixMillis;
  /** `nl run` has shown the failure on a terminal, so it needs no further attention. */
  readonly isAcknowledged?: boolean | undefined;
};

export const DEAD_LETTER = recordKind<DeadLetter>({
  name: "dead-letter",
  number: 25,
  level: 3,
  deletion: "by-command",
  isRestored: true,
  fields: {
    id: text(),
    failedAt: number(),
    isAcknowledged: omittable(ACKNOWLEDGED_FAILURE_LEVEL, flag()),
  },
});
