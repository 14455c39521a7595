import { err, ok, type Result } from "../lib/result.ts";
import type { BlobId, Holder } from "../model/blobs/blob-id.ts";
import type { BlobLocation, BlobSource } from "../model/blobs/manifest.ts";
import type { BlobBytes, BlobLink, BlobRange } from "../platform/blob-store.ts";
import { PackReader } from "./formats/pack.ts";

export type BlobAccess = {
  readonly nodeId: Holder;
  readonly bytes: BlobBytes;
  readonly link: BlobLink;
  /** Called with a blob that this node should have, but cannot read. */
  readonly onDamaged: (id: BlobId) => void;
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
        if (read.ok && isIntact(read.value)) return read.value;
        failure = read.ok ? `the copy on node ${source.nodeId} is damaged` : read.error;
        if (source.nodeId === access.nodeId) access.onDamaged(id);
        remaining.shift();
      }
      throw new Error(failure);
    },
  });
}

async function readFrom(
  { nodeId, bytes, link }: BlobAccess,
  source: BlobSource,
  range: BlobRange,
): Promise<Result<Uint8Array, string>> {
  const read =
    source.nodeId === nodeId
      ? ok([await bytes.read(range).catch(() => null)])
      : await link.read(source, { ranges: [range], attemptId: "", mayRelay: false });
  if (!read.ok) return err(read.error.message);
  const [slice] = read.value;
  return slice ? ok(slice.data) : err(`the copy on node ${source.nodeId} is missing`);
}
