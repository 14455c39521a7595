import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { JobsService, SubmitJobRequest } from "../../proto/gen/nl/v1/jobs.ts";
import { asBuffer } from "../lib/bytes/as-buffer.ts";
import { ok, type Result } from "../lib/result.ts";
import { failWith, type NlError } from "../model/error-code.ts";
import { levelOfSpec, withDefaults } from "../model/job-fields/spec-defaults.ts";
import { specToMessage } from "../model/wire/spec-message.ts";
import type { Submission } from "./client.ts";

/**
 * Encodes a submission once for all retries. The same bytes are sent alone or embedded in a batch
 * (`SubmitJobsRequest`) or a stream message (`SubmitStreamRequest`).
 */
export function submissionBytes({ jobId, spec }: Submission): Result<Uint8Array, NlError> {
  try {
    return ok(SubmitJobRequest.encode({ jobId, spec: specToMessage(withDefaults(spec)) }).finish());
  } catch (error) {
    // The encoder throws on a number that is negative, fractional or too large.
    return failWith("invalid_spec", `cannot encode the spec: ${String(error)}`);
  }
}

/** Above `OLDEST_LEVEL` a spec needs `SUBMIT_NEWER`: the other calls drop unknown fields. */
export const levelOf = ({ spec }: Submission): number => levelOfSpec(withDefaults(spec));

const JOBS_IN_BATCH = 10;
const LEVEL_IN_NEWER = 16;
const SEQUENCE_IN_STREAM = 8;
const JOBS_IN_STREAM = 18;

type Batch = readonly Uint8Array[];

export const SUBMIT_JOB = { ...JobsService.submitJob, requestSerialize: asBuffer };

export const SUBMIT_JOBS = {
  ...JobsService.submitJobs,
  requestSerialize: (jobs: Batch): Buffer => {
    const writer = new BinaryWriter();
    for (const job of jobs) writer.uint32(JOBS_IN_BATCH).bytes(job);
    return asBuffer(writer.finish());
  },
};

export const SUBMIT_NEWER = {
  ...JobsService.submitNewer,
  requestSerialize: (request: { readonly level: number; readonly jobs: Batch }): Buffer => {
    const writer = new BinaryWriter();
    for (const job of request.jobs) writer.uint32(JOBS_IN_BATCH).bytes(job);
    writer.uint32(LEVEL_IN_NEWER).uint32(request.level);
    return asBuffer(writer.finish());
  },
};

export const SUBMIT_STREAM = {
  ...JobsService.submitStream,
  requestSerialize: (request: { readonly sequence: number; readonly jobs: Batch }): Buffer => {
    const writer = new BinaryWriter();
    writer.uint32(SEQUENCE_IN_STREAM).uint64(request.sequence);
    for (const job of request.jobs) writer.uint32(JOBS_IN_STREAM).bytes(job);
    return asBuffer(writer.finish());
  },
};
