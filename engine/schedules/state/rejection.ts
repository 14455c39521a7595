import { limitReached, type NlError, nlError } from "../../model/error-code.ts";
import type { JobId } from "../../model/ids.ts";
import { rejectionText } from "../../model/notes/rejection-text.ts";
import type { NeedObstacle } from "./may-need.ts";

type Named = { readonly name: string };

export const unknownSchedule = (name: string): NlError =>
  nlError("not_found", `schedule ${name} not found`, "list schedules with nl schedule ls");

export const SCHEDULE_REJECTIONS = {
  "unknown-schedule": ({ name }: Named) => unknownSchedule(name),
  "not-your-schedule": ({ name }: Named) =>
    nlError(
      "forbidden",
      `schedule ${name} belongs to another user`,
      "an operator can pause or remove it, and run it unless it has here; other changes need its owner or an administrator; " +
        'its owner can let a team run, pause and reschedule it with "team: NAME"',
    ),
  "backfill-running": ({ name }: Named) =>
    nlError(
      "wrong_state",
      `schedule ${name} already has a running backfill`,
      `wait for it, or cancel it: nl schedule backfill ${name} --cancel`,
    ),
  "needs-cycle": ({ cycle }: { readonly cycle: readonly string[] }) =>
    nlError(
      "invalid_spec",
      `needs form a cycle: ${cycle.join(" -> ")}`,
      "remove one of them from needs",
    ),
  "unknown-need": ({ name, needed }: Named & { readonly needed: string }) =>
    nlError(
      "not_found",
      `schedule ${name} needs ${needed}, which does not exist`,
      "list schedules with nl schedule ls",
    ),
  "foreign-need": ({
    name,
    needed,
    cause,
    remedy,
  }: Named & NeedObstacle & { readonly needed: string }) =>
    nlError(
      "forbidden",
      `schedule ${name} needs ${needed}, which belongs to another user, and ${cause}`,
      remedy,
    ),
  "no-times": ({ name, needed }: Named & { readonly needed: string }) =>
    nlError(
      "invalid_spec",
      `schedule ${name} takes its times from ${needed}, which would have none`,
      "set cron or every on one of them",
    ),
  "schedule-needed": ({ name, by }: Named & { readonly by: string }) =>
    nlError(
      "wrong_state",
      `schedule ${name} is needed by schedule ${by}`,
      `remove ${by} first, or change its needs`,
    ),
  "run-rejected": (run: Named & { readonly detail: string; readonly isTemporary: boolean }) =>
    nlError(
      run.isTemporary ? "overloaded" : "refused",
      `schedule ${run.name} cannot start: ${rejectionText(run.detail)}`,
      "send the delivery again when that is resolved",
    ),
  "run-not-waiting": ({ name }: Named) =>
    nlError("wrong_state", `this run of ${name} is not waiting`, `nl schedule history ${name}`),
  "too-many-schedules": limitReached("schedules", "remove a schedule first: nl schedule rm NAME"),
  /** The schedule changed after the leader planned this firing, or it was already decided. */
  "firing-outdated": ({ name }: Named) =>
    nlError("wrong_state", `schedule ${name} was modified concurrently`, `nl schedule get ${name}`),
  "runs-queued": ({ name }: Named) =>
    nlError(
      "wrong_state",
      `schedule ${name} has waiting runs, and this run cannot wait behind them`,
      `let them finish first; if it is paused: nl schedule resume ${name}`,
    ),
  "schedule-still-runs": ({ name, jobId }: Named & { readonly jobId: JobId }) =>
    nlError(
      "wrong_state",
      `schedule ${name} is still running job ${jobId}`,
      `nl wait ${jobId}, or nl cancel ${jobId}`,
    ),
};
