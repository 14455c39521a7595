import { lacksItems } from "../../model/job-fields/items-from.ts";
import type { Applying } from "../applying.ts";
import { NEVER_RUN } from "../jobs/attempts/never-run.ts";
import { isArray } from "../jobs/job-kinds.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { StoredJob } from "../store/state-store.ts";
import { continueArray, hasElementsLeft } from "./arrays.ts";

/** All elements have the same inputs. The array creates no more, and fails after its last one. */
export function stopArray(applying: Applying, job: StoredJob, detail: string): void {
  if (!isArray(job) || !(hasElementsLeft(job) || lacksItems(specOf(job.spec).array))) return;
  const run = { ...(job.run ?? NEVER_RUN), detail };
  continueArray(applying, { ...job, reason: "not-started", run });
}
