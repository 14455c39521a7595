import { err, ok, type Result } from "../../lib/result.ts";
import type { ResultFile, ResultRequest } from "../../platform/result-reader.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { artifactsOf } from "./read-artifacts.ts";

/** Implements `ResultReader` with the node that ran the attempt, or a node that has a copy. */
export async function readResult(
  context: ApiContext,
  { attemptId, path, bytesMax }: ResultRequest,
): Promise<Result<ResultFile, string>> {
  const attempt = context.replica.view.attempt(attemptId);
  if (attempt === undefined) return err(`attempt ${attemptId} has been deleted`);
  const parts: Uint8Array[] = [];
  let missingBytes = 0;
  let receivedBytes = 0;
  const request = { path, list: false, signal: context.stopping };
  for await (const chunk of artifactsOf(context, attempt, request)) {
    if (!chunk.ok) return err(chunk.error.message);
    if (chunk.value.path !== path || chunk.value.kind !== undefined) continue;
    const { sizeBytes, offset, data } = chunk.value;
    // A personal worker can send more than the size that it states, or empty chunks without end.
    receivedBytes += data.length;
    const knownBytes = Math.max(sizeBytes, receivedBytes, parts.length);
    if (knownBytes > bytesMax) return ok({ kind: "too-large", sizeBytes: knownBytes });
    parts.push(data);
    missingBytes = sizeBytes - offset - data.length;
  }
  if (missingBytes > 0) return err("the file is truncated");
  return ok(
    parts.length === 0 ? { kind: "missing" } : { kind: "found", bytes: Buffer.concat(parts) },
  );
}
