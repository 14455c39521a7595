import { type NlError, nlError } from "../../model/error-code.ts";
import type { ScheduleRejection } from "../../state/schedules/rejection.ts";
import { templateRejection } from "../templates/errors.ts";

export const unknownSchedule = (name: string): NlError =>
  nlError("not_found", `schedule ${name} not found`, "list schedules with nl schedule ls");

/** Converts schedule rejections, and delegates the remaining kinds. */
export function scheduleRejection(
  rejection: ScheduleRejection | Parameters<typeof templateRejection>[0],
): NlError {
  switch (rejection.kind) {
    case "unknown-schedule":
      return unknownSchedule(rejection.name);
    case "not-your-schedule":
      return nlError(
        "forbidden",
        `schedule ${rejection.name} belongs to another user`,
        "only its owner or an administrator can change it: nl schedule ls",
      );
    case "too-many-schedules":
      return nlError(
        "refused",
        `the cluster has reached its limit of ${rejection.limit} schedules`,
        "remove a schedule first: nl schedule rm NAME",
      );
    case "backfill-running":
      return nlError(
        "wrong_state",
        `schedule ${rejection.name} already has a running backfill`,
        `wait for it, or cancel it: nl schedule backfill ${rejection.name} --cancel`,
      );
    case "firing-outdated":
      return nlError(
        "wrong_state",
        `schedule ${rejection.name} was modified concurrently`,
        `nl schedule get ${rejection.name}`,
      );
    case "schedule-still-runs":
      return nlError(
        "wrong_state",
        `schedule ${rejection.name} is still running job ${rejection.jobId}`,
        `nl wait ${rejection.jobId}, or nl cancel ${rejection.jobId}`,
      );
    default:
      return templateRejection(rejection);
  }
}
