import { createHash } from "node:crypto";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { TemplatesService } from "../../../proto/gen/nl/v1/templates.ts";
import { checkLargePayload } from "../../documents/templates/check-large-payload.ts";
import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import { type JobSpec, SPEC_FILES_BYTES_MAX } from "../../model/job-spec.ts";
import { carryLargePayload, payloadTar } from "../../model/jobs/large-payload.ts";
import type { Rpc } from "../../model/wire/rpc.ts";
import { specFromMessage } from "../../model/wire/spec-message.ts";

/** For clients that send a whole payload in one request. */
export const PAYLOAD_BYTES_MAX = 4 * 1024 * 1024;
const CHUNK_BYTES = 1024 * 1024;

/** Calls the API as the caller. */
type CallApi = <Req, Res>(rpc: Rpc<Req, Res>, request: Req) => Promise<Result<Res, NlError>>;

type TypedJob = {
  readonly name: string;
  readonly parameters: Readonly<Record<string, string>>;
  readonly payload: Uint8Array;
};

/** Renders a template to a job spec, for protocols that have job types. */
export async function specByType(
  call: CallApi,
  typed: TypedJob,
): Promise<Result<JobSpec, NlError>> {
  const { name, parameters, payload } = typed;
  const isLarge = payload.length > SPEC_FILES_BYTES_MAX;
  const rendered = await call(TemplatesService.renderTemplate, {
    name,
    parameters: { ...parameters },
    payload: payload.length === 0 || isLarge ? undefined : payload,
  });
  if (!rendered.ok) return rendered;
  const { spec: message, payloadPlace } = rendered.value;
  if (message === undefined) return failWith("internal", `template ${name} did not produce a job`);
  const spec = specFromMessage(message);
  if (!spec.ok) return failWith("invalid_spec", spec.error);
  if (!isLarge) return spec;
  const checked = checkLargePayload(payload, spec.value, parameters);
  return checked.ok ? withUpload(call, spec.value, { payload, target: payloadPlace }) : checked;
}

async function withUpload(
  call: CallApi,
  spec: JobSpec,
  { payload, target }: { readonly payload: Uint8Array; readonly target: string },
): Promise<Result<JobSpec, NlError>> {
  const carried = carryLargePayload(spec, target);
  if (carried === null) {
    const sentence = `the payload exceeds the 64 KiB that this template accepts at ${target}`;
    return failWith("too_large", sentence, "set payload: /work/input in the template");
  }
  const tar = payloadTar(carried, payload);
  const hash = createHash("sha256").update(tar).digest("hex");
  for (let offset = 0; offset < tar.length; offset += CHUNK_BYTES) {
    const data = Buffer.from(tar.subarray(offset, offset + CHUNK_BYTES));
    const request = { hash, totalBytes: tar.length, offset, data };
    const put = await call(JobsService.putUpload, request);
    if (!put.ok) return put;
    if (put.value.complete) break;
  }
  return ok({ ...carried.spec, upload: hash });
}
