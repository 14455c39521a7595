/** The index next to a task's output: which files are artifacts, and their original names. */
export const ARTIFACTS_INDEX = "artifacts.json";

export type ArtifactFile = {
  readonly file: string;
  /** Relative to the directory where the job started, or absolute. */
  readonly path: string;
  readonly sizeBytes: number;
  readonly executable: boolean;
};
