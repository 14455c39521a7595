import { plainPath } from "./constraints.ts";
import type { JobSpec } from "./job-spec.ts";

/** Where a job finds the directory that was uploaded with it, and leaves its artifacts. */
export const WORK_DIRECTORY = "/work";

/** Artifacts are taken from these; of such a job they are directories on the disk of its node. */
const ARTIFACT_ROOTS = [WORK_DIRECTORY, "/tmp"] as const;
export type ArtifactPath = (typeof ARTIFACT_ROOTS)[number];

/**
 * Where the job starts: empty = its image says it, or it does not matter. An image may have a directory of
 * its own and yet write to /work, where its artifacts are named in full.
 */
export function startDirectory({ workdir, image, upload, artifacts }: JobSpec): string {
  const isHere = (glob: string): boolean =>
    !glob.startsWith("/") || (image === "" && artifactPath(plainPath(glob)) === WORK_DIRECTORY);
  return workdir === "" && (upload !== "" || artifacts.some(isHere)) ? WORK_DIRECTORY : workdir;
}

/** As an absolute pattern: others begin where the job starts. */
export const artifactPattern = (glob: string, workdir: string): string =>
  plainPath(glob.startsWith("/") ? glob : `${workdir || WORK_DIRECTORY}/${glob}`);

/** Null: no job leaves artifacts there. */
export const artifactPath = (pattern: string): ArtifactPath | null =>
  ARTIFACT_ROOTS.find((place) => pattern.startsWith(`${place}/`)) ?? null;
