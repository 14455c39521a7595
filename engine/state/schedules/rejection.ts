import type { JobId } from "../../model/ids.ts";

export type ScheduleRejection =
  | { readonly kind: "unknown-schedule"; readonly name: string }
  | { readonly kind: "not-your-schedule"; readonly name: string }
  | { readonly kind: "backfill-running"; readonly name: string }
  | { readonly kind: "too-many-schedules"; readonly limit: number }
  /** The schedule changed after the leader planned this firing, or it was already decided. */
  | { readonly kind: "firing-outdated"; readonly name: string }
  | { readonly kind: "schedule-still-runs"; readonly name: string; readonly jobId: JobId };
