import { type Job, ReadOutputRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import type { CompatCall } from "./call-api.ts";

/** A nomad-lite client accepts 4 MiB, and replacing invalid UTF-8 can triple the size. */
const OUTPUT_BYTES_MAX = 1024 * 1024;
/** If the job's node hangs for this long, the response is sent without the output. */
const OUTPUT_MILLIS_MAX = 5_000;

const STDERR = 2;

type Chunks = {
  readonly output: Buffer;
  readonly stderr: string;
  /** Standard error, followed by the reason of a failure. */
  readonly error: string;
};

/** The job's output so far (the tail, if it is long) and, for a failed job, the reason. */
export async function readOutputBytes(
  { api, caller }: CompatCall,
  job: Job,
  tailBytes = OUTPUT_BYTES_MAX,
): Promise<Chunks> {
  const hasRun = job.startedAt > 0 || job.attempts.some(({ startedAt }) => startedAt > 0);
  if (!hasRun) return { output: Buffer.alloc(0), stderr: "", error: job.detail };
  const request = ReadOutputRequest.fromPartial({ jobId: job.id, tailBytes });
  const signal = AbortSignal.timeout(OUTPUT_MILLIS_MAX);
  const output: Uint8Array[] = [];
  const errors: Uint8Array[] = [];
  let end = 0;
  let missing = 0;
  for await (const chunk of api.readOutput({ ...caller, signal, isOptional: true }, request)) {
    // These clients take any error for a failure of the job, and the caller may see its state.
    if (!chunk.ok && chunk.error.code === "forbidden") break;
    if (!chunk.ok) return { output: Buffer.concat(output), stderr: "", error: chunk.error.message };
    const { stream, data, offset, skippedBytes, maskedBytes = data.length } = chunk.value;
    missing += Math.max(offset - end, skippedBytes);
    end = offset + maskedBytes;
    (stream === STDERR ? errors : output).push(data);
  }
  const stderr = Buffer.concat(errors).toString("utf8");
  const notes = [job.state === "failed" ? reason(job) : "", lost(job, missing)].filter(Boolean);
  const lines = notes.length === 0 ? [stderr] : [stderr.trimEnd(), ...notes].filter(Boolean);
  return { output: Buffer.concat(output), stderr, error: lines.join("\n") };
}

const reason = ({ detail, exitCode }: Job): string =>
  detail || `exit code ${exitCode ?? "unknown"}`;

const lost = ({ id }: Job, bytes: number): string =>
  bytes === 0 ? "" : `${bytes} earlier bytes are not shown: nl logs ${id}`;
