import type { OutputChunk } from "../../../engine/client/client.ts";
import { asBuffer } from "../../../engine/lib/as-buffer.ts";

/** EROFS in the words of every libc. */
const REFUSED_WRITE = "Read-only file system";

/** Whether a job writes there that it may not write to where it did. */
export const isRefusedWrite = ({ data }: OutputChunk): boolean =>
  asBuffer(data).includes(REFUSED_WRITE);

export const READ_ONLY_HINT =
  "nl: a job can write to /tmp and to its volumes only: --tmp SIZE, --volume SOURCE:DIR\n";
