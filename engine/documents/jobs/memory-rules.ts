import { formatNumber } from "../../model/job-fields/format-value.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { withGivenLimits } from "../../model/jobs/here.ts";
import { type SpecError, specError } from "./spec-error.ts";

const FIELD = "resources.memory_max";

export function checkMemoryMax({ resources, once, interactive }: JobSpec): SpecError | null {
  const { memoryBytes, memoryMaxBytes = 0 } = resources;
  if (memoryMaxBytes === 0) return null;
  if (interactive) {
    const message = "cannot be used with -i, because the input cannot be replayed";
    return specError(FIELD, message, "remove memory_max, or pass the input as a file");
  }
  if (once) {
    const message = "cannot be used with once, because it runs the job again";
    return specError(FIELD, message, "remove memory_max, or once");
  }
  if (memoryMaxBytes >= memoryBytes) return null;
  const message = `is less than memory (${formatNumber("size", memoryBytes)})`;
  return specError(FIELD, message, "raise memory_max, or lower memory");
}

/**
 * A spec that was copied from a grown job, as for a rerun, starts at the size that it has. Memory
 * grows only at a limit, so a job with `here` and `memory_max` gets one.
 */
export function withStartingMemory(spec: JobSpec): JobSpec {
  const grows = (spec.resources.memoryMaxBytes ?? 0) > 0;
  if (!grows && spec.submittedMemoryBytes === 0) return spec;
  const starting = { ...spec, submittedMemoryBytes: 0 };
  return withGivenLimits(starting, (limit) => grows && limit === "memoryBytes");
}
