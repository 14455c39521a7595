import { unreachable } from "../../engine/lib/assert.ts";
import { isKept, TAGS, VARINT_BITS } from "../../engine/storage/recording/plain-codec.ts";

/** Throws `RangeError` on malformed bytes, so verify them first. */
export class PlainReader {
  readonly #known: string[] = [];
  #bytes: Uint8Array = new Uint8Array();
  #at = 0;

  read(bytes: Uint8Array): unknown {
    this.#bytes = bytes;
    this.#at = 0;
    return this.#value();
  }

  #value(): unknown {
    const tag = TAGS[this.#byte()];
    switch (tag) {
      case "null":
        return null;
      case "false":
      case "true":
        return tag === "true";
      case "count":
        return this.#varint();
      case "number":
        return new Float64Array(this.#raw(8).buffer)[0];
      case "text":
      case "known":
        return this.#text(tag);
      case "bytes":
        return this.#raw(this.#varint());
      case "array":
        return this.#items(this.#varint());
      case "map":
        return new Map(pairsOf(this.#items(this.#varint())));
      case "object":
        return this.#object(this.#varint());
      case undefined:
        throw new RangeError("unknown tag");
      default:
        return unreachable(tag);
    }
  }

  #items(count: number): readonly unknown[] {
    return Array.from({ length: count }, () => this.#value());
  }

  #object(count: number): object {
    const fields = Array.from({ length: count }, () => {
      const tag = TAGS[this.#byte()];
      if (tag !== "text" && tag !== "known") throw new RangeError("a field without a name");
      return [this.#text(tag), this.#value()] as const;
    });
    return Object.fromEntries(fields);
  }

  #text(tag: "text" | "known"): string {
    if (tag === "known") {
      const known = this.#known[this.#varint()];
      if (known === undefined) throw new RangeError("unknown text");
      return known;
    }
    const text = new TextDecoder().decode(this.#raw(this.#varint()));
    if (isKept(text, this.#known.length)) this.#known.push(text);
    return text;
  }

  #varint(): number {
    let value = 0;
    for (let scale = 1; ; scale *= VARINT_BITS) {
      const byte = this.#byte();
      value += (byte % VARINT_BITS) * scale;
      if (byte < VARINT_BITS) return value;
    }
  }

  #byte(): number {
    const byte = this.#bytes[this.#at];
    if (byte === undefined) throw new RangeError("unexpected end of data");
    this.#at += 1;
    return byte;
  }

  #raw(length: number): Uint8Array<ArrayBuffer> {
    if (this.#at + length > this.#bytes.length) throw new RangeError("unexpected end of data");
    this.#at += length;
    return new Uint8Array(this.#bytes.slice(this.#at - length, this.#at));
  }
}

function pairsOf(items: readonly unknown[]): [unknown, unknown][] {
  return Array.from({ length: items.length / 2 }, (_, at) => [items[2 * at], items[2 * at + 1]]);
}
