import { isUtf8 } from "node:buffer";
import { setImmediate } from "node:timers/promises";
import { err, ok, type Result } from "../../lib/result.ts";
import { isJson } from "../../lib/text/try-parse-json.ts";
import { RESULT_PARSED_BYTES_MAX, type ResultFormat } from "../../model/job-spec.ts";
import type { TaskOutput } from "../output/task-output.ts";

/**
 * The standard output of a finished task as JSON text. The error continues "its standard output".
 */
export async function stdoutResult(
  output: TaskOutput,
  format: ResultFormat,
): Promise<Result<string, string>> {
  const totalBytes = output.totals.stdout;
  if (totalBytes > RESULT_PARSED_BYTES_MAX) return err(TOO_LARGE);
  const bytes = await storedStdout(output);
  if (bytes.length < totalBytes) {
    return err("was not stored whole: raise output_keep, or free disk space on the node");
  }
  if (!isUtf8(bytes)) return err("is not UTF-8: use artifacts for binary data");
  const json = toJson(bytes.toString(), format);
  return json.ok && Buffer.byteLength(json.value) > RESULT_PARSED_BYTES_MAX ? err(TOO_LARGE) : json;
}

const TOO_LARGE = "exceeds 1 MiB: print messages to standard error, and write data to files";

async function storedStdout(output: TaskOutput): Promise<Buffer> {
  const { signal } = new AbortController();
  const request = { offset: 0, tailBytes: 0, follow: false, holds: false, signal };
  const parts: Buffer[] = [];
  for await (const { stream, data } of output.read(request)) {
    if (stream === "stdout") parts.push(Buffer.from(data));
    // Standard error may be large, and the lease and other tasks must not wait for it.
    else await setImmediate();
  }
  return Buffer.concat(parts);
}

function toJson(text: string, format: ResultFormat): Result<string, string> {
  if (format === "json") {
    const problem = text.trim() === "" ? "is empty, which is not JSON" : "is not one JSON value";
    const hint = "print messages to standard error, or set format: text or lines";
    return isJson(text) ? ok(text.trim()) : err(`${problem}: ${hint}`);
  }
  if (text.includes("\0")) return err("has a NUL byte, which a variable cannot hold");
  if (format === "lines") return ok(JSON.stringify(text.split(/\r?\n/).filter(Boolean)));
  // As in a shell's $(…). A regular expression would take quadratic time.
  let end = text.length;
  while (text[end - 1] === "\n") end -= text[end - 2] === "\r" ? 2 : 1;
  return ok(JSON.stringify(text.slice(0, end)));
}
