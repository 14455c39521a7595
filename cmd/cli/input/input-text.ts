import { decodeText, isText } from "../../../engine/lib/text/decode-text.ts";
import { escapeBytes } from "../../../engine/lib/text/escaped-bytes.ts";

/**
 * A file whose values reach a job, and so must lose no byte. If it is not text, its bytes are escaped.
 * For example, a Latin-1 `é` is rejected in the value of an env file, harmless in a comment, and
 * restored in the body of a batch script.
 */
export const inputText = (bytes: Uint8Array): string =>
  isText(bytes) ? decodeText(bytes) : escapeBytes(bytes).replace(/^\uFEFF/, "");
