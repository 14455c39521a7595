import type { JobSpec } from "../../model/job-spec.ts";
import type { TaskOutput } from "../output/task-output.ts";
import type { Outcome } from "./task-end.ts";

/** Messages that common libraries and tools print when there is no network. */
const SIGNS =
  /Temporary failure in name resolution|Network is unreachable|Could not resolve host|bad address/i;
const LAST_BYTES = 4096;

/** A hint for a failed job that seems to need a network that it did not request, or empty. */
export async function networkHint(
  { network }: JobSpec,
  { end, exitCode }: Outcome,
  output: TaskOutput,
): Promise<string> {
  if (network !== "none" || end !== "exited" || exitCode === 0) return "";
  const { signal } = new AbortController();
  let last = "";
  const request = { offset: 0, tailBytes: LAST_BYTES, follow: false, holds: false, signal };
  for await (const { stream, data } of output.read(request)) {
    if (stream === "stderr") last += Buffer.from(data).toString("latin1");
  }
  return SIGNS.test(last) ? "the job had no network: use --network bridge" : "";
}
