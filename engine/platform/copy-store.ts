import type { AttemptId } from "../model/ids.ts";
import type { ArtifactChunk } from "./artifact-reader.ts";
import type { OutputChunk } from "./output-reader.ts";

/** The artifacts of an attempt on another node: all chunks in the order they were read there. */
export type AttemptCopy = {
  readonly output: () => AsyncIterable<OutputChunk>;
  /** Null when the artifacts are too large to copy. */
  readonly artifacts: (() => AsyncIterable<ArtifactChunk>) | null;
};

/** Local copies of the artifacts of attempts that ran on other nodes. */
export interface CopyStore {
  /**
   * The copy becomes visible only when complete. Throws errors from its chunks and from the disk.
   */
  keep(attemptId: AttemptId, copy: AttemptCopy): Promise<void>;
  /** Null when there is no local copy. Reading a damaged copy throws. */
  find(attemptId: AttemptId): Promise<AttemptCopy | null>;
  remove(attemptId: AttemptId): Promise<void>;
  list(): Promise<readonly AttemptId[]>;
}

/** Size limit per attempt; larger artifacts are not copied. */
export const COPY_BYTES_MAX = 64 * 1024 * 1024;
