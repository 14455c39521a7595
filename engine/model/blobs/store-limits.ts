const MIB = 1024 * 1024;

/** The default size above which an attempt's output, or its files, get no second copy. */
export const COPY_LIMIT_BYTES = 64 * MIB;

/** The default limit on the job data of one node, copies included. */
export const STORE_LIMIT_BYTES = 20 * 1024 * MIB;

/** The most data in one response between nodes. */
export const READ_BYTES_MAX = 2 * MIB;

/** What one request may rebuild from an earlier upload: far less than takes a call's timeout. */
export const PATCH_BYTES_MAX = 8 * MIB;
export const PATCH_STEPS_MAX = 2_048;

/** A larger pack gets a file of its own. */
export const BUNDLED_BYTES_MAX = 16 * 1024;

const BLOCK_BYTES = 4096;

/** What a blob of this size counts against the limit: a file takes whole blocks. */
export const bytesOnDisk = (sizeBytes: number): number =>
  Math.ceil(sizeBytes / BLOCK_BYTES) * BLOCK_BYTES;
