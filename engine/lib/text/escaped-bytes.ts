/**
 * Carries any bytes in a string, such as a process environment. Each byte that is not UTF-8 becomes a
 * lone surrogate, as in Python's surrogateescape. It fails `isWellFormed`, and `encodeLossless` restores it.
 */
export function escapeBytes(bytes: Uint8Array): string {
  return Buffer.from(bytes)
    .toString("latin1")
    .replace(SEQUENCE, (sequence) => {
      const chunk = Buffer.from(sequence, "latin1");
      if (isUtf8(chunk)) return chunk.toString();
      return String.fromCharCode(...[...chunk].map((byte) => ESCAPE_BASE + byte));
    });
}

const isUtf8 = (bytes: Uint8Array): boolean =>
  Buffer.from(Buffer.from(bytes).toString()).equals(bytes);

const SEQUENCE =
  /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g;
const ESCAPE_BASE = 0xdc00;

/** UTF-8, with the bytes that `escapeBytes` has escaped back in place. */
export const encodeLossless = (text: string): Buffer =>
  text.isWellFormed()
    ? Buffer.from(text)
    : Buffer.concat(
        text
          .split(/(\p{Cs})/u)
          .map((part, at) =>
            at % 2 === 0 ? Buffer.from(part) : Buffer.of(part.charCodeAt(0) - ESCAPE_BASE),
          ),
      );
