/** Beside the output of a task: which files of it are artifacts, and what they were called. */
export const ARTIFACTS_INDEX = "artifacts.json";

export type ArtifactFile = {
  readonly file: string;
  /** Relative to the directory where the job started, or absolute. */
  readonly path: string;
  readonly sizeBytes: number;
  readonly executable: boolean;
};
