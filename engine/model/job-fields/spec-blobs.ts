import type { JobSpec } from "../job-spec.ts";

/** The hashes of the blobs that a spec names: each must be kept, and be the submitter's to use. */
export const specBlobs = ({ upload, array }: Pick<JobSpec, "upload" | "array">): string[] =>
  [upload, array?.itemsHash ?? ""].filter((hash) => hash !== "");
