import {
  type ArtifactChunk,
  type ArtifactRequest,
  filesFrom,
  isWithin,
} from "../../platform/artifact-reader.ts";
import { isCount, type PackReader, packTrailer, writePack } from "./pack.ts";

/** The artifacts of one attempt: the contents of its files, and an index that describes them. */

const CHUNK_BYTES = 256 * 1024;

export type PackedFile = Omit<ArtifactChunk, "offset" | "data"> & { readonly position: number };

/** `owner` makes the pack, and so its hash, differ from that of any other attempt. */
type Index = { readonly owner: string; readonly files: readonly PackedFile[] };

/** Throws if the chunks of a file are incomplete. */
export function packFiles(
  owner: string,
  chunks: AsyncIterable<ArtifactChunk> | Iterable<ArtifactChunk>,
): AsyncGenerator<Uint8Array> {
  const files: PackedFile[] = [];
  let position = 0;
  const requireComplete = (): void => {
    const last = files.at(-1);
    if (last !== undefined && position !== last.position + last.sizeBytes) {
      throw new Error(`${last.path} is truncated`);
    }
  };
  async function* content(): AsyncGenerator<Uint8Array> {
    for await (const { offset, data, ...file } of chunks) {
      if (offset === 0) requireComplete();
      if (offset === 0) files.push({ ...file, position });
      position += data.length;
      yield data;
    }
    requireComplete();
  }
  return writePack(content(), (): Index => ({ owner, files }));
}

/** What follows the contents of the files in the pack that `packFiles` gives. */
export const filesTrailer = (owner: string, files: readonly PackedFile[]): Buffer =>
  packTrailer({ owner, files } satisfies Index);

/** Throws if the index is invalid, or describes more bytes than the pack has. */
export async function packedFiles(pack: PackReader): Promise<readonly PackedFile[]> {
  const { index, contentBytes } = await pack.index<Index>();
  const bytes = index.files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  if (!index.files.every(isValid) || bytes > contentBytes) throw new Error("its index is invalid");
  return index.files;
}

const isValid = ({ path, target = "", position, sizeBytes, mode = 0 }: PackedFile): boolean =>
  typeof path === "string" &&
  typeof target === "string" &&
  isCount(position) &&
  isCount(sizeBytes) &&
  isCount(mode);

/** The same chunks that the task host's reader returns. */
export async function* unpackFiles(
  pack: PackReader,
  { path, list, resumeAt }: Omit<ArtifactRequest, "attemptId">,
): AsyncGenerator<ArtifactChunk> {
  for (const [{ position, ...file }, from] of filesFrom(await packedFiles(pack), resumeAt)) {
    if (!isWithin(file.path, path)) continue;
    if (list || file.sizeBytes <= from) {
      yield { ...file, offset: from, data: new Uint8Array() };
      continue;
    }
    let offset = from;
    for await (const data of pack.chunks(position + from, file.sizeBytes - from, CHUNK_BYTES)) {
      yield { ...file, offset, data };
      offset += data.length;
    }
  }
}
