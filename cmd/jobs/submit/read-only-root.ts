import type { OutputChunk } from "../../../engine/client/client.ts";
import { asBuffer } from "../../../engine/lib/as-buffer.ts";

/** The message of EROFS in every libc. */
const READ_ONLY_MESSAGE = "Read-only file system";

/** Whether the job's output reports a write to a read-only file system. */
export const hasReadOnlyError = ({ data }: OutputChunk): boolean =>
  asBuffer(data).includes(READ_ONLY_MESSAGE);

export const READ_ONLY_HINT =
  "nl: a job can write only to /tmp and its volumes: use --tmp SIZE or --volume SOURCE:DIR\n";
