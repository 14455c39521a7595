import { PIPELINES_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import { lacksItems } from "../../model/job-fields/items-from.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import { skipStep } from "../flows/skip-step.ts";
import { endJob } from "../jobs/end-job.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { LogCommand } from "../log-command.ts";
import { createElements } from "./arrays.ts";

type FanOut = {
  readonly kind: "fan-out";
  readonly jobId: JobId;
  readonly items: readonly string[];
  /** Why there are no items; empty if they were read. */
  readonly error: string;
};

export const FAN_OUT: LogCommand<FanOut, "fanOut"> = {
  kind: "fan-out",
  level: PIPELINES_LEVEL,
  describe: ({ jobId, items, error }) =>
    error === "" ? `fan out ${jobId} to ${items.length} elements` : `fail the fan-out of ${jobId}`,
  apply: applyFanOut,
};

/**
 * Writes the items into the array's spec, after which it is like any other array. Only the first
 * entry counts, so a repeated proposal, or one from a former leader, changes nothing.
 */
function applyFanOut(applying: Applying, { jobId, items, error }: FanOut): Outcome {
  const { state } = applying;
  const job = state.jobs.get(jobId);
  if (job?.state !== "running") return applying.done(true);
  const spec = specOf(job.spec);
  if (spec.array === null || !lacksItems(spec.array)) return applying.done(true);
  if (error !== "") {
    endJob(applying, job, { state: "failed", reason: "not-started", detail: error });
  } else if (items.length === 0) {
    skipStep(applying, job, "items_from: the list is empty");
  } else {
    const array = { ...spec.array, count: items.length, items };
    const withItems = state.internSpec(encodeSpec({ ...spec, array }));
    createElements(applying, { ...job, spec: withItems }, array);
  }
  return applying.done();
}
