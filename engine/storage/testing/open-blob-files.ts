import { BlobFiles } from "../job-data/blob-files.ts";

type Options = ConstructorParameters<typeof BlobFiles>[0];

/** A node's blobs in this directory. Its timers wait for no time. */
export const openBlobFiles = (directory: string, options: Partial<Options> = {}): BlobFiles =>
  new BlobFiles({
    directory,
    limitBytes: () => 2 ** 30,
    releaseUpload: () => true,
    logger: { log: () => {} },
    timers: {
      soon: (callback) => void setImmediate(callback),
      after: (_millis, callback) => {
        const timer = setTimeout(callback);
        return () => clearTimeout(timer);
      },
    },
    ...options,
  });
