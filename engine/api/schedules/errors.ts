import { type NlError, nlError } from "../../model/error-code.ts";
import type { ScheduleRejection } from "../../state/schedules/schedule-command.ts";
import { templateRejection } from "../templates/errors.ts";

export const unknownSchedule = (name: string): NlError =>
  nlError("not_found", `there is no schedule ${name}`, "nl schedule ls");

/** What concerns schedules, or comes after them. */
export function scheduleRejection(
  rejection: ScheduleRejection | Parameters<typeof templateRejection>[0],
): NlError {
  switch (rejection.kind) {
    case "unknown-schedule":
      return unknownSchedule(rejection.name);
    case "not-your-schedule":
      return nlError(
        "forbidden",
        `schedule ${rejection.name} is somebody else's`,
        "they, or an administrator, may change it: nl schedule ls",
      );
    case "too-many-schedules":
      return nlError(
        "refused",
        `the cluster keeps its limit of ${rejection.limit} schedules`,
        "nl schedule rm NAME makes room",
      );
    case "firing-outdated":
      return nlError(
        "wrong_state",
        `schedule ${rejection.name} was changed at the same time`,
        `nl schedule get ${rejection.name}`,
      );
    case "schedule-still-runs":
      return nlError(
        "wrong_state",
        `schedule ${rejection.name} still runs job ${rejection.jobId}`,
        `nl wait ${rejection.jobId}, or nl cancel ${rejection.jobId}`,
      );
    default:
      return templateRejection(rejection);
  }
}
