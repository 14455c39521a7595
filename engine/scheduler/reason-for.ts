import { unreachable } from "../lib/assert.ts";
import type { Missing, Obstacle } from "./feasibility.ts";
import { tenureReason } from "./tenure-obstacle.ts";

/** What keeps a node from running a job, as the words after the node's name. */
export function reasonFor(obstacle: Obstacle): string {
  switch (obstacle.kind) {
    case "unregistered":
      return "has not registered yet";
    case "not-a-worker":
      return "does not run jobs";
    case "lost":
      return "is lost";
    case "suspect":
      return "is not responding";
    case "low-disk":
      return "is low on disk space";
    case "joining":
      return "waits until every node of the first machine is running or removed";
    case "personal":
      return "runs only its owner's jobs with here";
    case "outdated":
      return "has a version of nl that is too old for this job";
    case "draining":
      return "is draining";
    case "no-driver":
      return obstacle.drivers.length === 0
        ? "has no sandbox, and does not allow this job to run without one"
        : `has none of the drivers ${obstacle.drivers.join(", ")}`;
    case "lacks":
      return `does not offer ${obstacle.need.what}`;
    case "unlabelled":
      return `lacks the label ${obstacle.label}`;
    case "fallback":
      return `gets the job only if ${obstacle.preferred} is lost or drained`;
    case "too-small":
      return `is too small: it lacks ${amount(obstacle.missing)}`;
    case "full":
      return `is full: it lacks ${amount(obstacle.missing)}`;
    case "units-held":
    case "too-few-units":
      return obstacle.reason;
    case "temporary":
      return tenureReason(obstacle);
    default:
      return unreachable(obstacle);
  }
}

const MIB = 1024 * 1024;

function amount(missing: Missing): string {
  switch (missing.what) {
    case "slots":
      return missing.count === 1 ? "a slot" : `${missing.count} slots`;
    case "cpu":
      return `${missing.cpuMillis / 1000} cpu`;
    case "memory":
      return `${Math.ceil(missing.memoryBytes / MIB)} MiB of memory`;
    default:
      return unreachable(missing);
  }
}
