import { err, ok, type Result } from "../lib/result.ts";
import { type BlobId, type Holder, OBJECT_STORE } from "../model/blobs/blob-id.ts";
import type { BlobLocation, BlobSource } from "../model/blobs/manifest.ts";
import type { BlobBytes, BlobLink, BlobRange } from "../platform/blob-store.ts";
import { PackReader } from "./formats/pack.ts";

export type BlobAccess = {
  readonly nodeId: Holder;
  readonly bytes: BlobBytes;
  readonly link: BlobLink;
  /** Called with a copy that is damaged or missing. */
  readonly onBadCopy: (id: BlobId, holder: Holder) => void;
};

/** Reads a pack from this node, or else from any holder. A source that fails is not asked again. */
export function openPack(access: BlobAccess, { id, sizeBytes, sources }: BlobLocation): PackReader {
  const others = sources.filter(({ nodeId }) => nodeId !== access.nodeId);
  const isLocal = others.length < sources.length || access.bytes.sizeOf(id) !== null;
  const remaining = isLocal ? [{ nodeId: access.nodeId, address: "" }, ...others] : others;
  let failure = "no node has it";
  return new PackReader({
    sizeBytes,
    async read(offset, length, isIntact) {
      for (let source = remaining[0]; source !== undefined; source = remaining[0]) {
        const read = await readFrom(access, source, { id, offset, length });
        if (read.ok && read.value !== null && isIntact(read.value)) return read.value;
        failure = read.ok ? describeBadCopy(source, read.value) : read.error;
        if (read.ok) access.onBadCopy(id, source.nodeId);
        remaining.shift();
      }
      throw new Error(failure);
    },
  });
}

function describeBadCopy({ nodeId }: BlobSource, data: Uint8Array | null): string {
  const location = nodeId === OBJECT_STORE ? "in object storage" : `on node ${nodeId}`;
  return `the copy ${location} is ${data === null ? "missing" : "damaged"}`;
}

/** Null if the source responds without the data. */
async function readFrom(
  { nodeId, bytes, link }: BlobAccess,
  source: BlobSource,
  range: BlobRange,
): Promise<Result<Uint8Array | null, string>> {
  const read =
    source.nodeId === nodeId
      ? ok([await bytes.read(range).catch(() => null)])
      : await link.read(source, { ranges: [range], attemptId: "", mayRelay: false });
  return read.ok ? ok(read.value[0]?.data ?? null) : err(read.error.message);
}
