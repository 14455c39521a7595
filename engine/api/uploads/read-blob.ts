import { err, ok, type Result } from "../../lib/result.ts";
import type { BlobPart, BlobRequest } from "../../platform/result-reader.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { fetchUpload } from "./uploads.ts";

/** Reads a part of a blob for the leader's duties. It is fetched first if this server lacks it. */
export async function readBlob(
  context: ApiContext,
  { hash, offset }: BlobRequest,
): Promise<Result<BlobPart, string>> {
  await fetchUpload(context, hash).catch(() => {});
  const part = await context.uploads.read(hash, offset).catch(() => null);
  return part === null ? err("no reachable server has it") : ok(part);
}
