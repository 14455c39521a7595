import { LIMITS } from "../../model/limits.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import type { JobSource } from "./job-source.ts";

type RetentionSettings = { readonly jobsKeptMillis: number; readonly keepsLastRuns: boolean };

export type RetentionInput = {
  readonly view: ClusterView;
  readonly now: number;
  readonly settings: RetentionSettings;
};

/** Which finished jobs of one source have expired. Valid until the state changes. */
export type RetentionRule = {
  /** No job has expired that finished at this time or later. */
  readonly before: number;
  readonly hasExpired: (job: Job) => boolean;
};

/** Jobs or their data, grouped by source. All sizes have the same unit. */
export type Evictable<T> = {
  readonly groups: readonly {
    readonly source: JobSource;
    readonly size: number;
    /** In the order in which the group gives them up. */
    readonly items: () => Iterable<T>;
  }[];
  readonly sizeOf: (item: T) => number;
  readonly jobOf: (item: T) => Job | undefined;
};

/** An operator who shortens the cluster's period wants it to apply to the last runs too. */
export const retentionSettings = (jobsKeptMillis: number): RetentionSettings => ({
  jobsKeptMillis,
  keepsLastRuns: jobsKeptMillis >= LIMITS.jobsKeptMillis,
});
