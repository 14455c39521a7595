import type { ArtifactChunk } from "../../platform/artifact-reader.ts";

/** The index next to a task's output: which files are artifacts, and their original names. */
export const ARTIFACTS_INDEX = "artifacts.json";

/** Links and directories. They have an index of their own, which earlier versions do not read. */
export const ENTRIES_INDEX = "entries.json";

/** `file` is the name under which a regular file is stored. */
export type ArtifactFile = Omit<ArtifactChunk, "offset" | "data"> & { readonly file: string };
