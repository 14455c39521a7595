import { lstatSync, mkdirSync, realpathSync, rmSync, symlinkSync, utimesSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import type { ArtifactPiece } from "../../engine/client/client.ts";
import { linkStaysInside } from "../../engine/lib/files/link-stays-inside.ts";

/** A directory or a symbolic link among the artifacts. */
export type Entry = { readonly chunk: ArtifactPiece; readonly destination: string };

/**
 * Creates directories and links, after the files, so that no file is written through a link.
 * Returns the links that were skipped because they lead out of `root`: a later copy would follow them.
 */
export function writeEntries(entries: readonly Entry[], root: string): readonly Entry[] {
  const directories = entries.filter(({ chunk }) => chunk.kind === "directory");
  for (const { destination } of directories) mkdirSync(destination, { recursive: true });
  const skipped = entries.filter(
    (entry) => entry.chunk.kind === "link" && !createLink(entry, root),
  );
  for (const { chunk, destination } of directories) setTime(destination, chunk);
  return skipped;
}

export function setTime(path: string, { modifiedAt }: ArtifactPiece): void {
  if (modifiedAt !== undefined) utimesSync(path, new Date(), new Date(modifiedAt));
}

function createLink({ chunk: { target = "" }, destination }: Entry, root: string): boolean {
  const parent = relative(resolve(root), resolve(dirname(destination)));
  const depth = parent === "" ? 0 : parent.split("/").length;
  if (target === "" || parent.startsWith("..") || !linkStaysInside(target, depth)) return false;
  mkdirSync(dirname(destination), { recursive: true });
  if (realpathSync(dirname(destination)) !== join(realpathSync(root), parent)) return false;
  if (lstatSync(destination, { throwIfNoEntry: false })?.isDirectory()) return false;
  rmSync(destination, { force: true });
  symlinkSync(target, destination);
  return true;
}
