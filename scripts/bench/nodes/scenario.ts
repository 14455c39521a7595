import type { HollowCluster, Shape } from "./hollow-cluster.ts";

/** One row of the results. Its limits apply to this build, not to the baseline. */
export type Figure = {
  readonly name: string;
  readonly value: number;
  readonly atMost?: number;
  readonly atLeast?: number;
  /** A limit on the ratio to the baseline. */
  readonly ratioAtMost?: number;
};

export type Scenario = Shape & {
  /** By the names that `--only` selects. They run in this order, on one cluster. */
  readonly parts: Readonly<Record<string, Part>>;
};

export type Part = (cluster: HollowCluster, workers: number) => Promise<readonly Figure[]>;
