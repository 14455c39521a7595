import { join } from "node:path";
import type { Result } from "../../lib/result.ts";
import type { BlobId } from "../../model/blobs/blob-id.ts";
import { JobDirectory } from "./job-directory.ts";
import { unpackInputs } from "./unpack-inputs.ts";
import { type Unpacking, UPLOAD_DIRECTORY, unpackUpload } from "./unpack-upload.ts";

/** Fills a task's /work. No cache fails an attempt, whether it is damaged or has filled the disk. */
export async function unpackWork(
  unpacking: Unpacking,
  inputs?: BlobId,
): Promise<Result<string, string>> {
  try {
    return await (inputs ? unpackInputs(unpacking, inputs) : unpackUpload(unpacking));
  } catch (error) {
    const { cache, keptWork, reuse, ...uncached } = unpacking;
    if (unpacking.signal.aborted) throw error;
    const hadCaches = [await cache?.clear(), await keptWork?.clear(), reuse?.isReused];
    if (!hadCaches.includes(true)) throw error;
    reuse?.abandon();
    await JobDirectory.remove(join(unpacking.directory, UPLOAD_DIRECTORY));
    return unpackWork(uncached, inputs);
  }
}
