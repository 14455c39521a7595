import { V1_LEVEL } from "../feature-level.ts";

/** It mirrors the generated `RerunOptions`, which this layer cannot import. */
type Rerun = {
  readonly fromSteps: readonly string[];
  readonly jobs: readonly unknown[];
  readonly onlyStep: string;
  readonly current: boolean;
  readonly dryRun: boolean;
};

/** The feature level that the rerun of a flow needs; 0 if every server knows its fields. */
export const rerunLevel = ({ fromSteps, jobs, onlyStep, current, dryRun }: Rerun): number =>
  fromSteps.length + jobs.length > 0 || onlyStep || current || dryRun ? V1_LEVEL : 0;
