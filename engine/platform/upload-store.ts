import type { Result } from "../lib/result.ts";
import type { NlError } from "../model/error-code.ts";

export type UploadChunk = {
  /** The SHA-256 of the whole upload, in hex, which is also its name. */
  readonly hash: string;
  readonly totalBytes: number;
  readonly offset: number;
  readonly data: Uint8Array;
  /** In place of `data`. It is ignored unless the same uploader has sent its base. */
  readonly patch?: UploadPatch | undefined;
  /** Earlier chunks may still be on their way. */
  readonly isPipelined?: boolean | undefined;
};

/** Each step appends its data, and then a range of the upload with the hash `base`. */
export type UploadPatch = {
  readonly base: string;
  readonly steps: readonly {
    readonly data: Uint8Array;
    readonly baseOffset: number;
    readonly baseBytes: number;
  }[];
};

/** The offset of the next chunk. If it is not the expected one, the sender continues from there. */
export type UploadTaken = { readonly offset: number; readonly complete: boolean };

/** A user who sends an upload, and how much of their uploads this machine keeps. */
export type Uploader = { readonly user: string; readonly limitBytes: number };

/** Local storage for directories uploaded with jobs, each a tar file named by its hash. */
export interface UploadStore {
  /** Size limit of one upload. */
  readonly limitBytes: number;
  /**
   * Without data: asks whether it fits, and how much this uploader alone has sent.
   * Without an uploader: this node stores it for its own tasks.
   */
  put(chunk: UploadChunk, uploader?: Uploader): Promise<Result<UploadTaken, NlError>>;
  /** Whether it is here, and this user has sent all of it. */
  has(hash: string, user: string): Promise<boolean>;
  /** Its size without compression, or some size above the limit. Null if it is not here. */
  unpackedBytes(hash: string): Promise<number | null>;
  /** Null when the upload is missing or incomplete. */
  read(
    hash: string,
    offset: number,
  ): Promise<{ readonly data: Uint8Array; readonly totalBytes: number } | null>;
}

export const UPLOAD_CHUNK_BYTES = 1024 * 1024;
