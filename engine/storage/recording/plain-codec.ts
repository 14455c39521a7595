import { assert } from "../../lib/assert.ts";

/**
 * Plain data as bytes and back: null, booleans, numbers, strings, byte arrays, arrays, maps, and
 * objects without the fields that are undefined. Fields are written in the order of their names, so
 * equal values give equal bytes. Short strings are written once and referred to afterwards; a
 * reader must read everything that its writer wrote, from the beginning.
 */

export const TAGS = [
  ...(["null", "false", "true", "count", "number", "text", "known", "bytes"] as const),
  ...(["array", "object", "map"] as const),
] as const;
type Tag = (typeof TAGS)[number];

const KNOWN_MAX = 1_024;
const KNOWN_LENGTH_MAX = 24;
const FIRST_BYTES = 4_096;
export const VARINT_BITS = 128;

export class PlainWriter {
  readonly #known = new Map<string, number>();
  #bytes = new Uint8Array(FIRST_BYTES);
  #length = 0;

  /** Encodes one value. The caller owns the returned bytes. */
  write(value: unknown): Uint8Array {
    this.#length = 0;
    this.#value(value);
    return this.#bytes.slice(0, this.#length);
  }

  #value(value: unknown): void {
    if (typeof value === "number") this.#number(value);
    else if (typeof value === "string") this.#text(value);
    else if (typeof value === "boolean") this.#tag(value ? "true" : "false");
    else if (value === null) this.#tag("null");
    else if (value instanceof Uint8Array) this.#bytesOf("bytes", value);
    else if (Array.isArray(value)) this.#list("array", value);
    else if (value instanceof Map) this.#list("map", [...value].flat());
    else if (typeof value === "object") this.#object(value);
    else assert(false, `only plain data can be written, not a ${typeof value}`);
  }

  #number(value: number): void {
    const isCount = Number.isSafeInteger(value) && value >= 0 && !Object.is(value, -0);
    this.#tag(isCount ? "count" : "number");
    if (isCount) this.#varint(value);
    else this.#raw(new Uint8Array(new Float64Array([value]).buffer));
  }

  #text(text: string): void {
    const position = this.#known.get(text);
    if (position !== undefined) {
      this.#tag("known");
      this.#varint(position);
      return;
    }
    if (isKept(text, this.#known.size)) this.#known.set(text, this.#known.size);
    this.#bytesOf("text", new TextEncoder().encode(text));
  }

  #list(tag: "array" | "map", items: readonly unknown[]): void {
    this.#tag(tag);
    this.#varint(items.length);
    for (const item of items) this.#value(item);
  }

  #object(value: object): void {
    const fields = Object.entries(value).filter(([, held]) => held !== undefined);
    fields.sort(([left], [right]) => (left < right ? -1 : 1));
    this.#tag("object");
    this.#varint(fields.length);
    for (const [name, held] of fields) {
      this.#text(name);
      this.#value(held);
    }
  }

  #bytesOf(tag: Tag, bytes: Uint8Array): void {
    this.#tag(tag);
    this.#varint(bytes.length);
    this.#raw(bytes);
  }

  #tag(tag: Tag): void {
    this.#byte(TAGS.indexOf(tag));
  }

  #varint(value: number): void {
    let rest = value;
    for (; rest >= VARINT_BITS; rest = Math.floor(rest / VARINT_BITS)) {
      this.#byte((rest % VARINT_BITS) + VARINT_BITS);
    }
    this.#byte(rest);
  }

  #byte(byte: number): void {
    this.#reserve(1);
    this.#bytes[this.#length] = byte;
    this.#length += 1;
  }

  #raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#bytes.length) return;
    const larger = new Uint8Array(Math.max(needed, 2 * this.#bytes.length));
    larger.set(this.#bytes);
    this.#bytes = larger;
  }
}

export const isKept = (text: string, count: number): boolean =>
  text.length <= KNOWN_LENGTH_MAX && count < KNOWN_MAX;
