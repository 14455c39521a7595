import { type BlobId, blobHash } from "../model/blobs/blob-id.ts";
import { READ_BYTES_MAX } from "../model/blobs/store-limits.ts";
import type { BlobBytes } from "../platform/blob-store.ts";

/** `unreadable` allows no conclusion about the data. */
export type CopyState = "intact" | "damaged" | "missing" | "unreadable";

export type Hasher = {
  update(chunk: Uint8Array): unknown;
  digest(encoding: "hex"): string;
};

type Reader = Pick<BlobBytes, "read"> & { readonly createHasher?: (id: BlobId) => Hasher };

/** Hashes a whole copy. It is damaged only if two reads agree, because it may then be deleted. */
export async function verifyCopy(reader: Reader, id: BlobId): Promise<CopyState> {
  try {
    const first = await hashCopy(reader, id);
    const second = first === null || first === blobHash(id) ? first : await hashCopy(reader, id);
    if (second === null) return "missing";
    if (second === blobHash(id)) return "intact";
    return second === first ? "damaged" : "unreadable";
  } catch {
    return "unreadable";
  }
}

async function hashCopy(reader: Reader, id: BlobId): Promise<string | null> {
  const hasher = reader.createHasher?.(id) ?? new Bun.CryptoHasher("sha256");
  for (let offset = 0; ; offset += READ_BYTES_MAX) {
    const slice = await reader.read({ id, offset, length: READ_BYTES_MAX });
    if (slice === null) return null;
    const isShort = slice.data.length < Math.min(READ_BYTES_MAX, slice.sizeBytes - offset);
    if (isShort) throw new Error("the read ended early");
    hasher.update(slice.data);
    if (offset + READ_BYTES_MAX >= slice.sizeBytes) return hasher.digest("hex");
  }
}
