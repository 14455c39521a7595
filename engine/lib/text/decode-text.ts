/**
 * Text as editors and shells save it: UTF-8, or UTF-16 with a byte order mark. Each byte that is not
 * UTF-8 becomes a lone surrogate (as in Python's surrogateescape), so that it is harmless in a comment,
 * fails `isWellFormed` in a value, and can be restored by `encodeLossless`.
 */
export function decodeLossless(bytes: Uint8Array): string {
  const decoder = decoderForBom(bytes);
  if (decoder.encoding !== "utf-8" || isUtf8(bytes)) return decoder.decode(bytes);
  return Buffer.from(bytes)
    .toString("latin1")
    .replace(SEQUENCE, (sequence) => {
      const chunk = Buffer.from(sequence, "latin1");
      if (isUtf8(chunk)) return chunk.toString();
      return String.fromCharCode(...[...chunk].map((byte) => ESCAPE_BASE + byte));
    })
    .replace(/^\uFEFF/, "");
}

const isUtf8 = (bytes: Uint8Array): boolean =>
  Buffer.from(Buffer.from(bytes).toString()).equals(bytes);

const SEQUENCE =
  /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g;
const ESCAPE_BASE = 0xdc00;

/** UTF-8, with the bytes that `decodeLossless` could not decode back in place. */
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

/** Chooses the decoder by the byte order mark. */
export function decoderForBom([first, second]: Uint8Array): TextDecoder {
  if (first === 0xff && second === 0xfe) return new TextDecoder("utf-16le");
  if (first === 0xfe && second === 0xff) return new TextDecoder("utf-16be");
  return new TextDecoder();
}
