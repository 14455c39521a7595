import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { PackedFile } from "../../blobs/formats/files-pack.ts";
import { tryParseJson } from "../../lib/text/try-parse-json.ts";
import { BadCopyError } from "../../model/blobs/bad-copy-error.ts";
import type { ArtifactChunk } from "../../platform/artifact-reader.ts";
import { isTrimmed } from "../output/trim-output.ts";

/** The index next to a task's output: which files are artifacts, and their original names. */
export const ARTIFACTS_INDEX = "artifacts.json";

/** Links and directories. They have an index of their own. */
export const ENTRIES_INDEX = "entries.json";

/** The pack into which the agent moves the files. */
export const ARTIFACTS_PACK = "artifacts.pack";

/** `file` has the bytes of a regular file. If it has those of several, they begin at `sharedAt`. */
export type StoredAt = { readonly file: string; readonly sharedAt?: number };

export type ArtifactFile = Omit<ArtifactChunk, "offset" | "data"> & StoredAt;

/** `position` is that of its first byte in the content of the pack. */
export type IndexedFile = ArtifactFile & { readonly position: number };

/** What the index of a pack records. */
export const asPacked = ({ file: _file, sharedAt: _at, ...packed }: IndexedFile): PackedFile =>
  packed;

export const hasArtifacts = (directory: string): boolean =>
  existsSync(join(directory, ARTIFACTS_INDEX));

/** The artifacts of an output directory, ordered by name. Throws if they have been deleted. */
export async function readIndex(directory: string): Promise<readonly IndexedFile[]> {
  if (!hasArtifacts(directory)) {
    const isDeleted = isTrimmed(directory);
    throw new Error(
      isDeleted ? "they were deleted to free disk space on this node" : "none were saved",
    );
  }
  const indexes = [ARTIFACTS_INDEX, ENTRIES_INDEX].map((name) => join(directory, name));
  const texts = await Promise.all(indexes.filter(existsSync).map((path) => readFile(path, "utf8")));
  const files: ArtifactFile[] = texts.flatMap(parseIndex);
  files.sort((one, other) => (one.path < other.path ? -1 : 1));
  let end = 0;
  return files.map((file) => {
    end += file.sizeBytes;
    return { ...file, position: end - file.sizeBytes };
  });
}

function parseIndex(text: string): ArtifactFile[] {
  const files = tryParseJson(text);
  if (!Array.isArray(files)) throw new BadCopyError("the index of the artifacts is damaged");
  return files;
}
