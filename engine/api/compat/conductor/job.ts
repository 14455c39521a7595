import type { Job as TheirJob } from "../../../../proto/gen/compat/conductor.ts";
import type { Job } from "../../../../proto/gen/nl/v1/jobs.ts";
import { asBuffer } from "../../../lib/bytes/as-buffer.ts";
import { REDACTED } from "../../../model/jobs/redacted.ts";
import { TYPE_LABEL } from "../../../model/jobs/template-labels.ts";
import type { CompatCall } from "../call-api.ts";
import { readOutputBytes } from "../output.ts";

/** The payload file of the type `custom`; other types read the payload from standard input. */
const PAYLOAD_FILE = "/work/payload";

/**
 * Precedes a job's id, instead of a payload that is uploaded or hidden. The SDK's `RetryFailedJob`
 * submits whatever the field holds, and 4 MiB of payload would not fit in a response with the output.
 */
const REFERENCE = "nl:payload-of:";

/** Conductor's priorities range from 0 to 10 and nl's to 100; 5 maps to the midpoint. */
const PRIORITY_STEP = 10;

const CAUSE_LENGTH_MAX = 500;

export const conductorPriority = (priority: number): number =>
  Math.min(Math.max(priority, 0), 10) * PRIORITY_STEP;

/** A job as it appears in lists: without attempts and output. */
export function conductorJob(job: Job): TheirJob {
  const { spec, state, nodeId } = job;
  return {
    id: job.id,
    type: spec?.labels[TYPE_LABEL] ?? "",
    payload: payloadOf(job),
    priority: Math.round((spec?.priority ?? 0) / PRIORITY_STEP),
    status: state,
    assignedTo: nodeId,
    createdAt: optionalDate(job.submittedAt),
    startedAt: optionalDate(job.startedAt),
    completedAt: optionalDate(job.finishedAt),
    result: undefined,
    retryCount: job.attempts.filter(({ cause }) => cause === "retry").length,
    maxRetries: spec?.retries?.count ?? 0,
    errorMessage: failureText(job),
    timeoutSeconds: Math.round((spec?.timeoutMillis ?? 0) / 1_000),
  };
}

export async function conductorJobWithResult(compatCall: CompatCall, job: Job): Promise<TheirJob> {
  const converted = conductorJob(job);
  if (job.finishedAt === 0 && converted.errorMessage === "") return converted;
  const { output, stderr, error } = await readOutputBytes(compatCall, job);
  // Conductor's command-line client prints only `errorMessage`, so it includes the likely cause.
  const cause = stderr.trimEnd().split("\n").at(-1)?.slice(0, CAUSE_LENGTH_MAX).toWellFormed();
  const errorMessage =
    converted.errorMessage && [converted.errorMessage, cause].filter(Boolean).join(": ");
  if (job.finishedAt === 0) return { ...converted, errorMessage };
  const durationMs = job.startedAt === 0 ? 0 : job.finishedAt - job.startedAt;
  const result = { success: job.state === "completed", output, error, durationMs };
  return { ...converted, errorMessage, result };
}

/** Why the job failed or, while it waits for a retry, why its last attempt did. */
function failureText({ state, reason, detail, exitCode, attempts }: Job): string {
  if (state === "failed") return detail || describe(reason, exitCode);
  const last = reason === "backoff" ? attempts.at(-1) : undefined;
  return last === undefined ? "" : last.detail || describe(last.end, last.exitCode);
}

const describe = (reason: string, exitCode: number | undefined): string =>
  exitCode === undefined ? reason : `exit code ${exitCode}`;

const optionalDate = (millis: number): Date | undefined =>
  millis === 0 ? undefined : new Date(millis);

/** The id in a payload that `payloadOf` returned as a reference; null for any other payload. */
export function referencedJob(bytes: Uint8Array): string | null {
  const payload = asBuffer(bytes);
  const isReference = payload.toString("latin1", 0, REFERENCE.length) === REFERENCE;
  return isReference ? payload.toString("utf8", REFERENCE.length) : null;
}

/** A template appends its payload as the last file, and makes it executable. */
function payloadOf({ id, spec }: Job): Buffer {
  if (spec === undefined) return Buffer.alloc(0);
  const file = spec.files.find(({ path }) => path === PAYLOAD_FILE);
  const content = file?.content ?? spec.stdin;
  const mayBeInOtherFile = file === undefined && spec.files.at(-1)?.executable === true;
  const isElsewhere = spec.upload !== "" || mayBeInOtherFile || content === REDACTED;
  const isReference = isElsewhere && TYPE_LABEL in spec.labels;
  return isReference ? Buffer.from(`${REFERENCE}${id}`) : Buffer.from(content, "base64");
}
