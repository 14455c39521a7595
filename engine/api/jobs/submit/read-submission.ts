import { z } from "zod";
import {
  JobsService,
  type SubmitJobRequest,
  type SubmitOutcome,
} from "../../../../proto/gen/nl/v1/jobs.ts";
import { canonicalDocument } from "../../../documents/canonical-document.ts";
import { parseJobSpec } from "../../../documents/jobs/parse-job-spec.ts";
import { parseSpecDocument } from "../../../documents/jobs/spec-document.ts";
import { splitJobId } from "../../../documents/returned-records.ts";
import type { FindTemplate } from "../../../documents/templates/typed-jobs.ts";
import { withTypes } from "../../../documents/templates/typed-jobs.ts";
import { isMapping } from "../../../lib/collections/is-mapping.ts";
import { err, ok, type Result } from "../../../lib/result.ts";
import type { NlError } from "../../../model/error-code.ts";
import type { JobId } from "../../../model/ids.ts";
import { levelOfJobs } from "../../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { specToMessage } from "../../../model/wire/spec-message.ts";
import { badDocument, badSpec, ownId, validate } from "../../http/input.ts";
import { rejectFields } from "../../http/reject-fields.ts";
import { type Call, callApi, chosenId } from "../../http/route.ts";
import { documentError, templatesFor } from "../../templates/typed-document.ts";

export type Submission = { readonly jobId: JobId; readonly spec: JobSpec };

type OfMany = {
  /** Distinguishes the specs of one request. */
  readonly part: string;
  readonly find: FindTemplate;
};

/** Reads a YAML or JSON spec. Its id is explicit, derived from the idempotency key, or random. */
export async function readSubmission(
  call: Call,
  text: string,
  { part, find }: OfMany = { part: "", find: templatesFor(call) },
): Promise<Result<Submission, NlError>> {
  const document = await parseSpecDocument(text);
  if (!document.ok) return err(badDocument(document.error));
  const { value } = canonicalDocument(document.value);
  const { id, fields } = splitJobId(isMapping(value) ? value : {});
  const own = { ...document.value, value: isMapping(value) ? fields : value };
  const rejection = rejectFields(own.value);
  if (rejection !== null) return err(rejection);
  const typed = await withTypes(own, find);
  if (!typed.ok) return err(documentError(typed.error));
  const spec = parseJobSpec(typed.value.value, typed.value.written);
  if (!spec.ok) return err(badSpec(spec.error));
  const named = validate(z.strictObject({ id: ownId.optional() }), { id });
  if (!named.ok) return named;
  const jobId = named.value.id === undefined ? chosenId(call, part) : ok(named.value.id as JobId);
  return jobId.ok ? ok({ jobId: jobId.value, spec: spec.value }) : jobId;
}

/** Returns one outcome per submission, in order. */
export async function submitAll(
  call: Call,
  submissions: readonly Submission[],
): Promise<Result<readonly SubmitOutcome[], NlError>> {
  const featureLevel = levelOfJobs(submissions);
  const jobs: SubmitJobRequest[] = submissions.map(({ jobId, spec }) => ({
    jobId,
    spec: specToMessage(spec),
  }));
  const answer = await callApi(call, JobsService.submitNewer, { jobs, featureLevel });
  return answer.ok ? ok(answer.value.outcomes) : answer;
}
