import type { JobSpec } from "../job-spec.ts";
import { isCrontabLine } from "../jobs/spec-kinds.ts";

/** The failure of a `here` schedule that no receiver takes is mailed to its Unix account, as by cron. */

/** A node that has a `sendmail`. */
export const SENDMAIL_LABEL = "nl.sendmail";

/** Followed by a node's id. Only nl writes such a target: no job can name it. */
export const SENDMAIL = "sendmail:";

/** An email to the Unix account that a node has for `principal`. */
export type AccountMail = {
  readonly principal: string;
  readonly subject: string;
  readonly text: string;
};

/** `mailto` reports as cron does, an empty `MAILTO` turns that off, and an adopted line has its own rules. */
export const hasOwnMailRule = (spec: JobSpec): boolean =>
  spec.mailto !== "" || spec.env["MAILTO"]?.trim() === "" || isCrontabLine(spec);
