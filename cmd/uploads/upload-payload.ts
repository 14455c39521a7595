import type { JobSpec } from "../../engine/model/job-spec.ts";
import { carryLargePayload, payloadTar } from "../../engine/model/jobs/large-payload.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import type { Uploads } from "./uploads.ts";

type Payload = {
  readonly payload: Uint8Array;
  /** Where the template's job reads the payload: a path, or `stdin`. */
  readonly target: string;
  readonly spec: JobSpec;
};

/** Moves a payload that is too large for the log into an upload, and returns the new spec. */
export function withLargePayload({ payload, target, spec }: Payload, uploads: Uploads): JobSpec {
  const carried = carryLargePayload(spec, target);
  if (carried === null) {
    const sentence = `the payload exceeds this template's limit of 64 KiB for ${target}`;
    throw nlFailure(
      "too_large",
      sentence,
      "for larger payloads, set payload: /work/input in the template",
    );
  }
  return { ...carried.spec, upload: uploads.add("of the payload", payloadTar(carried, payload)) };
}
