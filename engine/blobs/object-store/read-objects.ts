import { ok } from "../../lib/result.ts";
import { BadCopyError } from "../../model/blobs/bad-copy-error.ts";
import { OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { READ_BYTES_MAX } from "../../model/blobs/store-limits.ts";
import { failWith } from "../../model/error-code.ts";
import { dataDirectory } from "../../model/node/object-store-settings.ts";
import type { BlobLink, BlobRange, ObjectStorage } from "../../platform/blob-store.ts";

type Options = {
  /** Null on a server without the setting. */
  readonly storage: ObjectStorage | null;
  /** Where a blob may be, in the order to try. */
  readonly locations: () => readonly string[];
  readonly onError: () => void;
};

/** Adds the object store to the holders that a server can read. Worker nodes read through a server. */
export function withObjectStore(
  link: BlobLink,
  { storage, locations, onError }: Options,
): BlobLink {
  const readRange = async (range: BlobRange) => {
    if (storage === null) throw new Error("this server has no store setting");
    const errors: unknown[] = [];
    for (const location of locations()) {
      const url = `${dataDirectory(location)}/${range.id}`;
      const slice = await storage.read(url, range).catch((error) => void errors.push(error));
      if (slice) return slice;
    }
    // A location that cannot be read may have it.
    if (errors.length > 0) throw errors[0];
    return null;
  };
  return {
    async read(source, request) {
      if (source.nodeId !== OBJECT_STORE) return link.read(source, request);
      try {
        return ok(await Promise.all(request.ranges.map(readRange)));
      } catch (error) {
        onError();
        const message = `object storage is unavailable: ${(error as Error).message}`;
        return failWith("unreachable", message, "see nl status", 1_000);
      }
    },
  };
}

/** A whole object, with a deadline for each chunk. */
export async function* objectChunks(storage: ObjectStorage, url: string) {
  for (let offset = 0; ;) {
    const slice = await storage.read(url, { offset, length: READ_BYTES_MAX });
    if (!slice?.data.length) throw new BadCopyError(`${url} does not exist`);
    yield slice.data;
    offset += slice.data.length;
    if (offset >= slice.sizeBytes) return;
  }
}
