import type { AttemptId } from "../model/ids.ts";
import type { Done } from "./completion.ts";

export type ResultRequest = {
  readonly attemptId: AttemptId;
  /** The name of the result file among the attempt's artifacts. */
  readonly path: string;
  readonly bytesMax: number;
};

export type ResultFile =
  | { readonly kind: "found"; readonly bytes: Uint8Array }
  | { readonly kind: "missing" }
  | { readonly kind: "too-large"; readonly sizeBytes: number };

export type BlobRequest = { readonly hash: string; readonly offset: number };

/** At least 128 KiB, unless the blob ends sooner. */
export type BlobPart = { readonly data: Uint8Array; readonly totalBytes: number };

/** Reads the result of a finished attempt, or the items of an array, wherever they are stored. */
export interface ResultReader {
  /** The error is one sentence. It means that the file is unavailable, possibly only for now. */
  read(request: ResultRequest, done: Done<ResultFile, string>): void;
  readBlob(request: BlobRequest, done: Done<BlobPart, string>): void;
}
