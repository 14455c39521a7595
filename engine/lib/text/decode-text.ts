import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js";
import { orNull } from "../result.ts";

/**
 * Text as editors and shells save it: UTF-8, or UTF-16 with a byte order mark. As in "decode" of the
 * WHATWG Encoding Standard, it removes the mark, and an invalid byte becomes U+FFFD.
 */
export const decodeText = (bytes: Uint8Array): string => decoderFor(bytes).decode(bytes);

/** Whether `decodeText` replaces no byte. */
export const isText = (bytes: Uint8Array): boolean =>
  orNull(() => decoderFor(bytes, { fatal: true }).decode(bytes)) !== null;

/** `decodeText` for chunks, which can end within a character or within the byte order mark. */
export class StreamDecoder {
  #decoder: TextDecoder | null = null;
  #start: Uint8Array = new Uint8Array();

  write(chunk: Uint8Array): string {
    if (this.#decoder !== null) return this.#decoder.decode(chunk, { stream: true });
    this.#start = Buffer.concat([this.#start, chunk]);
    if (this.#start.length < UTF_16_MARK_BYTES) return "";
    this.#decoder = decoderFor(this.#start);
    return this.write(this.#start);
  }

  end(): string {
    return this.#decoder?.decode() ?? decodeText(this.#start);
  }
}

const UTF_16_MARK_BYTES = 2;

const decoderFor = (start: Uint8Array, options = { fatal: false }): TextDecoder =>
  new TextDecoder(getBOMEncoding(start) ?? "utf-8", options);
