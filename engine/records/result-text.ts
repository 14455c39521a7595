import { isUtf8 } from "node:buffer";
import type { ArtifactPiece } from "../../proto/gen/nl/v1/jobs.ts";
import { ok, type Result } from "../lib/result.ts";
import { isJson } from "../lib/text/try-parse-json.ts";
import { failWith, type NlError, nlError } from "../model/error-code.ts";

const BYTES_MAX = 64 * 1024;

export const NO_RESULT: NlError = nlError(
  "wrong_state",
  "the job has no result",
  "set result in the job file: nl help inputs",
);

/** A job's result file as JSON text. It is not parsed, which would round large numbers. */
export async function resultText(
  chunks: AsyncIterable<Result<ArtifactPiece, NlError>>,
  { jobId, path }: { readonly jobId: string; readonly path: string },
): Promise<Result<string, NlError>> {
  const invalid = (what: string): Result<never, NlError> =>
    failWith("wrong_state", `the job ${what}`, `nl cp ${jobId}:${path} .`);
  const parts: Uint8Array[] = [];
  for await (const chunk of chunks) {
    if (!chunk.ok) return chunk;
    if (chunk.value.sizeBytes > BYTES_MAX) return invalid("has a result larger than 64 KiB");
    parts.push(chunk.value.data);
  }
  const bytes = Buffer.concat(parts);
  if (!isUtf8(bytes)) return invalid("wrote a result that is not UTF-8");
  const written = bytes.toString("utf8");
  if (!isJson(written)) return invalid("wrote a result that is not JSON");
  // In JSON a carriage return is only whitespace, and escaping it would make the text invalid.
  const text = written.replaceAll("\r", "");
  return ok(text.endsWith("\n") ? text : `${text}\n`);
}
