import { crc32c } from "../../lib/bytes/crc32c.ts";
import type { Recorded } from "../../raft/recording.ts";
import { outlineOf } from "./effects-outline.ts";
import { PlainWriter } from "./plain-codec.ts";

export const MAGIC = new TextEncoder().encode("nl recording 1\n");
/** Length and CRC-32C of what follows. */
export const HEAD_BYTES = 8;

/** Writes one file: first `header`, then each event. */
export class RecordingWriter {
  readonly #writer = new PlainWriter();

  header(version: string): Uint8Array {
    return Buffer.concat([MAGIC, this.#frame({ version })]);
  }

  event(event: Recorded): Uint8Array {
    if (event.kind !== "take") return this.#frame(event);
    const { effects } = event;
    return this.#frame({ kind: "take", effects: effects === null ? null : outlineOf(effects) });
  }

  #frame(value: object): Uint8Array {
    const bytes = this.#writer.write(value);
    const frame = Buffer.alloc(HEAD_BYTES + bytes.length);
    frame.writeUInt32LE(bytes.length, 0);
    frame.writeUInt32LE(crc32c(0, bytes), 4);
    frame.set(bytes, HEAD_BYTES);
    return frame;
  }
}
