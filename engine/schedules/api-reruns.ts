/** The entry point for reading and repeating a job or flow that a schedule has started. */

export { remarksOfFlow } from "./api/remark-messages.ts";
export {
  asCaller,
  currentDefinition,
  currentSpec,
  type DefinedSteps,
  type Definition,
  keptParameters,
  ownDefinition,
  storedJobs,
} from "./api/reruns/current-definition.ts";
export {
  rejectEarlierJob,
  rejectEarlierSteps,
  rejectKeptSteps,
} from "./api/reruns/member-rerun.ts";
