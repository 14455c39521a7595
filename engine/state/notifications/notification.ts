import type { JobId, UnixMillis } from "../../model/ids.ts";
import { number, text } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** A notification of a finished job that has not been delivered yet. */
export type Notification = {
  /** `JOB/N`: the job id and the index in its `notify` list. */
  readonly id: string;
  readonly jobId: JobId;
  readonly endedAt: UnixMillis;
};

export const NOTIFICATION = recordKind<Notification>({
  name: "notice",
  number: 34,
  level: 3,
  deletion: "by-command",
  isRestored: false,
  fields: { id: text(), jobId: text(), endedAt: number() },
});
