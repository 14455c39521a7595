import { readTar, TarError, type TarMember } from "../../blobs/formats/read-tar.ts";
import type { Change } from "../../model/notes/change-text.ts";
import { archiveHashes } from "../../state/uploads/upload-list.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readBlob } from "../uploads/read-blob.ts";
import { countedChange } from "./compare-jobs.ts";

type Comparison = { readonly changes: Promise<readonly Change[]>; isDone: boolean };

type Archives = readonly AsyncIterable<Uint8Array>[];

/** An upload is reported as changed, without its files, if more of it would have to be read. */
const BYTES_MAX = 256 * 1024 * 1024;
const FILES_MAX = 100_000;
/** The oldest finished comparison is evicted. If none has finished, no other is started. */
const COMPARISONS_MAX = 64;

/** The uploads differ, in an unknown number of files. */
export const UNCOUNTED: readonly Change[] = [{ kind: "upload", count: 0, names: [] }];

const caches = new WeakMap<ApiContext, Map<string, Comparison>>();

/** Compares two uploads by hash, where empty means none. A server reads one pair at a time. */
export async function compareUploads(
  context: ApiContext,
  before: string,
  after: string,
): Promise<readonly Change[]> {
  if (before === after) return [];
  const cache = caches.getOrInsertComputed(context, () => new Map<string, Comparison>());
  const key = `${before} ${after}`;
  const known = cache.get(key);
  if (known !== undefined) return known.changes;
  if (cache.size >= COMPARISONS_MAX) {
    const [oldest] = [...cache].find(([, { isDone }]) => isDone) ?? [];
    if (oldest === undefined) return UNCOUNTED;
    cache.delete(oldest);
  }
  const changes = context.turns.run("uploads to compare", () =>
    compareArchives(ownArchives(context, before, after), ownArchives(context, after, before)),
  );
  const comparison = { changes, isDone: false };
  cache.set(key, comparison);
  // An upload may be readable later, when its node has returned.
  if ((await changes) === UNCOUNTED) cache.delete(key);
  comparison.isDone = true;
  return changes;
}

/** The files that were added, removed or changed. Modification times do not count. */
export async function compareArchives(
  before: Archives,
  after: Archives,
): Promise<readonly Change[]> {
  try {
    const [first, second] = [await fileDigests(before), await fileDigests(after)];
    const paths = [...new Set([...first.keys(), ...second.keys()])];
    return countedChange(
      "upload",
      paths.filter((path) => first.get(path) !== second.get(path)),
    );
  } catch (error) {
    if (error instanceof TarError) return UNCOUNTED;
    throw error;
  }
}

const PATH_LENGTH_MAX = 1024;

async function fileDigests(archives: Archives): Promise<Map<string, string>> {
  const digests = new Map<string, string>();
  for await (const { kind, name, target, mode, content } of membersOf(archives)) {
    if (kind === "directory") continue;
    if (digests.size >= FILES_MAX || name.length > PATH_LENGTH_MAX) {
      throw new TarError("it is too large to compare");
    }
    const hasher = new Bun.CryptoHasher("sha256").update(`${kind} ${mode & 0o100} ${target}\0`);
    for await (const chunk of content()) hasher.update(chunk);
    digests.set(name.toString().replace(/^\.\//, ""), hasher.digest("base64"));
  }
  return digests;
}

async function* membersOf(archives: Archives): AsyncGenerator<TarMember> {
  for (const chunks of archives) yield* readTar(chunks);
}

/** The archives of an upload, without those that the other has too. */
function ownArchives(context: ApiContext, upload: string, other: string): Archives {
  const { view } = context.replica;
  const own = archiveHashes(view, [upload]).difference(archiveHashes(view, [other]));
  const begun = { bytes: 0 };
  return [...own].map((hash) => archiveChunks(context, hash, begun));
}

async function* archiveChunks(
  context: ApiContext,
  hash: string,
  begun: { bytes: number },
): AsyncGenerator<Uint8Array> {
  for (let offset = 0; ;) {
    const part = await readBlob(context, { hash, offset });
    if (part.ok && offset === 0) begun.bytes += part.value.totalBytes;
    if (!part.ok || begun.bytes > BYTES_MAX || context.stopping.aborted) {
      throw new TarError("it cannot be read");
    }
    const { data, totalBytes } = part.value;
    yield data;
    offset += data.length;
    if (offset >= totalBytes || data.length === 0) return;
  }
}
