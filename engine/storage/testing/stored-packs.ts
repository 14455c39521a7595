import { readFileSync } from "node:fs";
import { basename } from "node:path";
import type { BlobId } from "../../model/blobs/blob-id.ts";
import { readTable } from "../job-data/bundle-file.ts";

export type StoredPack = {
  readonly id: BlobId;
  readonly path: string;
  readonly position: number;
  readonly data: Buffer;
};

/** The packs on a node's disk, in files of their own or in bundles. The node may be running. */
export function storedPacks(nodeDirectory: string): readonly StoredPack[] {
  const files = new Bun.Glob("store/*/*.{pack,bundle}");
  const paths = [...files.scanSync({ cwd: nodeDirectory, absolute: true })];
  try {
    return paths.flatMap(packsIn);
  } catch {
    // The node changed a file after the scan.
    return storedPacks(nodeDirectory);
  }
}

function packsIn(path: string): readonly StoredPack[] {
  if (path.endsWith(".pack"))
    return [{ id: basename(path) as BlobId, path, position: 0, data: readFileSync(path) }];
  const { entries } = readTable(path);
  const bytes = readFileSync(path);
  return entries.map(({ id, position, sizeBytes }) => {
    return { id, path, position, data: bytes.subarray(position, position + sizeBytes) };
  });
}
