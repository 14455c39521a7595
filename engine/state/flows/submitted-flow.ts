import type { SubmittedJob } from "../command.ts";
import type { FlowRun } from "../jobs/schedule-link.ts";
import type { GraphStep } from "./flow-graph.ts";

/** Jobs that are submitted atomically, each listed after its dependencies. */
export type SubmittedFlow = {
  readonly flowId: string;
  readonly name: string;
  readonly description?: string | undefined;
  readonly jobs: readonly (SubmittedJob & { readonly name: string })[];
  /** For a partial rerun: the flow whose other steps it keeps. */
  readonly rerunOf?: string;
  /** Every step, if some are kept. Without it, the graph is that of `rerunOf`. */
  readonly graph?: readonly GraphStep[];
  /** The run of a schedule that the jobs belong to. Without it, a job inherits its own. */
  readonly run?: FlowRun;
  readonly isStepTrial?: boolean | undefined;
};
