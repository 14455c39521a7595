import { crc32c } from "../../engine/lib/bytes/crc32c.ts";
import type { Result } from "../../engine/lib/result.ts";
import { err, ok } from "../../engine/lib/result.ts";
import type { Recorded } from "../../engine/raft/recording.ts";
import type { EffectsOutline } from "../../engine/storage/recording/effects-outline.ts";
import { HEAD_BYTES, MAGIC } from "../../engine/storage/recording/recording-codec.ts";
import { PlainReader } from "./plain-reader.ts";

/** An event as stored in a file: `take` results are summarised, everything else is complete. */
export type Kept =
  | Exclude<Recorded, { kind: "take" }>
  | { readonly kind: "take"; readonly effects: EffectsOutline | null };

export type Recording = {
  /** The version of nl that wrote it. */
  readonly version: string;
  readonly events: readonly Kept[];
  /** Bytes after the last complete event, left by a process that died while writing. */
  readonly tornBytes: number;
};

/** A truncated last event is dropped; a modified file is rejected. */
export function readRecording(file: Uint8Array): Result<Recording, string> {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.byteLength);
  if (!bytes.subarray(0, MAGIC.length).equals(MAGIC)) return err("this is not an nl recording");
  const reader = new PlainReader();
  const values: unknown[] = [];
  let at = MAGIC.length;
  for (;;) {
    const payload = payloadAt(bytes, at);
    if (payload === null) break;
    if (crc32c(0, payload) !== bytes.readUInt32LE(at + 4)) {
      return err(`event ${values.length} at byte ${at} is damaged: its checksum does not match`);
    }
    values.push(reader.read(payload));
    at += HEAD_BYTES + payload.length;
  }
  const [header, ...events] = values;
  if (header === undefined) return err("the recording has no start event");
  const { version } = header as { readonly version: string };
  return ok({ version, events: events as Kept[], tornBytes: bytes.length - at });
}

/** Null when the bytes end before the event does. */
function payloadAt(bytes: Buffer, at: number): Uint8Array | null {
  if (at + HEAD_BYTES > bytes.length) return null;
  const end = at + HEAD_BYTES + bytes.readUInt32LE(at);
  return end > bytes.length ? null : bytes.subarray(at + HEAD_BYTES, end);
}
