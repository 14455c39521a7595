import type { JobId } from "../../model/ids.ts";
import type { JobState } from "../cluster-state.ts";

export type JobRejection =
  | { readonly kind: "job-conflict"; readonly jobId: JobId }
  | { readonly kind: "finally-step"; readonly jobId: JobId }
  | { readonly kind: "unknown-job"; readonly jobId: JobId }
  | {
      readonly kind: "already-over";
      readonly jobId: JobId;
      readonly state: string;
      readonly exitCode: number | null;
    }
  /** Only a pending job can be held or released. */
  | { readonly kind: "not-waiting"; readonly jobId: JobId; readonly state: JobState }
  | { readonly kind: "key-taken"; readonly key: string; readonly jobId: JobId }
  | { readonly kind: "not-over"; readonly jobId: JobId; readonly state: JobState }
  /** An unfinished job needs its output files. */
  | { readonly kind: "still-needed"; readonly jobId: JobId; readonly by: JobId }
  | { readonly kind: "queue-full"; readonly limit: number };
