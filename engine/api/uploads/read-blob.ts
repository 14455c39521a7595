import { err, ok, type Result } from "../../lib/result.ts";
import type { BlobPart, BlobRequest } from "../../platform/result-reader.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { fetchUpload } from "./uploads.ts";

/** A list is read in many parts, and is not hashed for each. */
const VERIFIED_MILLIS = 10_000;

const verified = new WeakMap<ApiContext, Set<string>>();

/** Reads a part of a blob for the leader's duties, from a copy that was verified or fetched first. */
export async function readBlob(
  context: ApiContext,
  { hash, offset }: BlobRequest,
): Promise<Result<BlobPart, string>> {
  const recent = verified.getOrInsertComputed(context, () => new Set());
  if (offset === 0 || !recent.has(hash)) await fetchUpload(context, hash).catch(() => {});
  const part = await context.uploads.read(hash, offset).catch(() => null);
  if (part === null) {
    recent.delete(hash);
    return err("no reachable server has it");
  }
  if (!recent.has(hash)) context.platform.timers.after(VERIFIED_MILLIS, () => recent.delete(hash));
  recent.add(hash);
  return ok(part);
}
