import type { JobId, UnixMillis } from "../../model/ids.ts";
import { number, text } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** The end of a job that somebody is still to be told of. */
export type Notification = {
  /** `JOB/N`: the job, and which of those whom it names. */
  readonly id: string;
  readonly jobId: JobId;
  readonly endedAt: UnixMillis;
};

export const NOTIFICATION = recordKind<Notification>({
  name: "notice",
  number: 34,
  level: 3,
  goes: "by-command",
  isRestored: false,
  fields: { id: text(), jobId: text(), endedAt: number() },
});
