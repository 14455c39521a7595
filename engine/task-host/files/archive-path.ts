import { dirname } from "node:path";
import { uploadBlob } from "../../model/blobs/blob-id.ts";
import { blobPath } from "../../model/node/host-directories.ts";

/** Where the node of a task host stores an uploaded archive. */
export const archivePath = (hostDirectory: string, hash: string): string =>
  blobPath(dirname(hostDirectory), uploadBlob(hash));
