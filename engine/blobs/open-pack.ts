import { ok, type Result } from "../lib/result.ts";
import { type BlobId, type Holder, OBJECT_STORE } from "../model/blobs/blob-id.ts";
import type { BlobLocation, BlobSource } from "../model/blobs/manifest.ts";
import type { NlError } from "../model/error-code.ts";
import type { BlobBytes, BlobLink, BlobRange } from "../platform/blob-store.ts";
import { PackReader, type PackSource } from "./formats/pack.ts";

export type BlobAccess = {
  readonly nodeId: Holder;
  readonly bytes: BlobBytes;
  readonly link: BlobLink;
  /** Called with a copy that is damaged or missing. */
  readonly onBadCopy: (id: BlobId, holder: Holder) => void;
};

/**
 * Called when every source of one read has failed, with the number of such rounds so far. Returns
 * the sources to try next, or none to give up. `excluded` failed for another reason than slowness.
 */
export type NextSources = (excluded: ReadonlySet<Holder>, round: number) => Promise<BlobSource[]>;

/** Every source has delivered damaged data, so a retry would fail too. */
export class DamagedPackError extends Error {}

/** Reads a pack from this node, or else from any holder. */
export function openPack(
  access: BlobAccess,
  { id, sizeBytes, sources }: BlobLocation,
  nextSources: NextSources = () => Promise.resolve([]),
): PackReader {
  const others = sources.filter(({ nodeId }) => nodeId !== access.nodeId);
  const isLocal = others.length < sources.length || access.bytes.sizeOf(id) !== null;
  const remaining = isLocal ? [{ nodeId: access.nodeId, address: "" }, ...others] : others;
  const excluded = new Set<Holder>();
  let failure = "no node has it";
  const outcomes = new Set<"damaged" | "unavailable">();
  const onFailure = ({ nodeId }: BlobSource, read: Result<Uint8Array | null, NlError>): void => {
    failure = read.ok ? describeBadCopy(nodeId, read.value) : read.error.message;
    outcomes.add(read.ok && read.value !== null ? "damaged" : "unavailable");
    if (read.ok) access.onBadCopy(id, nodeId);
    if (read.ok || read.error.code !== "overloaded") excluded.add(nodeId);
  };
  const readInTurn: PackSource["read"] = async (offset, length, isIntact) => {
    let round = 0;
    for (let source = remaining[0]; source !== undefined; source = remaining[0]) {
      const hasAlternative = remaining.length > 1;
      const read = await readFrom(access, source, { id, offset, length, hasAlternative });
      if (read.ok && read.value !== null && isIntact(read.value)) return read.value;
      onFailure(source, read);
      remaining.shift();
      if (remaining.length === 0) remaining.push(...(await nextSources(excluded, round++)));
    }
    const isDamaged = outcomes.has("damaged") && !outcomes.has("unavailable");
    throw isDamaged ? new DamagedPackError(failure) : new Error(failure);
  };
  // Only the oldest read gives up on a source, so that damage does not cost the data before it.
  const readAhead = async (
    turn: Promise<unknown>,
    ...[offset, length, isIntact]: Parameters<PackSource["read"]>
  ) => {
    const [source, hasAlternative] = [remaining[0], remaining.length > 1];
    const read = source && (await readFrom(access, source, { id, offset, length, hasAlternative }));
    await turn;
    return read?.ok && read.value !== null && isIntact(read.value)
      ? read.value
      : readInTurn(offset, length, isIntact);
  };
  let newest: Promise<unknown> | null = null;
  return new PackReader({
    sizeBytes,
    read(...range) {
      const reading = newest === null ? readInTurn(...range) : readAhead(newest, ...range);
      newest = reading;
      return reading.finally(() => {
        if (newest === reading) newest = null;
      });
    },
  });
}

function describeBadCopy(nodeId: Holder, data: Uint8Array | null): string {
  const location = nodeId === OBJECT_STORE ? "in object storage" : `on node ${nodeId}`;
  return `the copy ${location} is ${data === null ? "missing" : "damaged"}`;
}

/** Null if the source responds without the data. */
async function readFrom(
  { nodeId, bytes, link }: BlobAccess,
  source: BlobSource,
  { hasAlternative, ...range }: BlobRange & { readonly hasAlternative: boolean },
): Promise<Result<Uint8Array | null, NlError>> {
  const read =
    source.nodeId === nodeId
      ? ok([await bytes.read(range).catch(() => null)])
      : await link.read(source, {
          ranges: [range],
          attemptId: "",
          mayRelay: false,
          hasAlternative,
        });
  return read.ok ? ok(read.value[0]?.data ?? null) : read;
}
