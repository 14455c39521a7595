import type { CallOptions, Job, Outcome } from "./index.d.ts";
import { readLogs } from "./logs.ts";
import { type Finished, type NoteWarnings, noteSentences } from "./notes.ts";
import type { Servers } from "./servers.ts";

export type Reading = CallOptions & { readonly warnings: NoteWarnings | null };

type Output = { readonly stdout: Buffer; readonly stderr: Buffer; readonly missingBytes: number };

/** Reads the output of a finished job. */
export async function fetchOutcome(
  servers: Servers,
  job: Job,
  { signal, warnings }: Reading,
): Promise<Outcome> {
  const output: Record<"stdout" | "stderr", Uint8Array[]> = { stdout: [], stderr: [] };
  let skippedBytes = 0;
  const last = job.attempts.findLast(({ startedAt }) => startedAt !== null);
  // Only a following read ends without an error if the attempt's node stays away.
  const follow = last?.state === "lost";
  for await (const chunk of readLogs(servers, job.id, { follow, signal })) {
    output[chunk.stream].push(chunk.data);
    skippedBytes += chunk.skippedBytes;
  }
  const [stdout, stderr] = [Buffer.concat(output.stdout), Buffer.concat(output.stderr)];
  const writtenBytes = (last?.stdoutBytes ?? 0) + (last?.stderrBytes ?? 0);
  const missingBytes = Math.max(skippedBytes, writtenBytes - stdout.length - stderr.length);
  return outcomeOf(job, { stdout, stderr, missingBytes }, warnings);
}

export function outcomeOf(
  job: Finished,
  { stdout, stderr, missingBytes }: Output,
  warnings: NoteWarnings | null,
): Outcome {
  warnings?.add(job);
  return {
    id: job.id,
    // `job` has finished.
    state: job.state as Outcome["state"],
    exitCode: job.exitCode,
    reason: job.state === "completed" ? "" : [job.reason, job.detail].filter(Boolean).join(": "),
    stdout: stdout.toString(),
    stderr: stderr.toString(),
    missingBytes,
    notes: noteSentences(job),
  };
}
