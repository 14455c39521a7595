import { readTar, TarError } from "../../blobs/formats/read-tar.ts";
import type { Change } from "../../model/notes/change-text.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { readBlob } from "../uploads/read-blob.ts";
import { countedChange } from "./compare-jobs.ts";

type Comparison = { readonly changes: Promise<readonly Change[]>; isDone: boolean };

/** Larger uploads are reported as changed without being read. */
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
    compareArchives(uploadChunks(context, before), uploadChunks(context, after)),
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
  before: AsyncIterable<Uint8Array>,
  after: AsyncIterable<Uint8Array>,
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

async function fileDigests(chunks: AsyncIterable<Uint8Array>): Promise<Map<string, string>> {
  const digests = new Map<string, string>();
  for await (const { kind, name, target, mode, content } of readTar(chunks)) {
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

async function* uploadChunks(context: ApiContext, hash: string): AsyncGenerator<Uint8Array> {
  for (let offset = 0; hash !== ""; ) {
    const part = await readBlob(context, { hash, offset });
    if (!part.ok || part.value.totalBytes > BYTES_MAX || context.stopping.aborted) {
      throw new TarError("it cannot be read");
    }
    const { data, totalBytes } = part.value;
    yield data;
    offset += data.length;
    if (offset >= totalBytes || data.length === 0) return;
  }
}
