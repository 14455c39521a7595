import { asBuffer } from "./as-buffer.ts";
import type { Codec } from "./to-bytes.ts";
import { toBytes } from "./to-bytes.ts";

/** Encodes messages that carry much data. The generated serializer allocates four times their size. */
export const bulkEncoder =
  <T>(codec: Codec<T>) =>
  (message: T): Buffer =>
    asBuffer(toBytes(codec, message));
