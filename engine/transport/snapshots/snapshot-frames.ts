import * as wire from "../../../proto/gen/nl/v1/raft.ts";
import { toBytes } from "../../lib/bytes/to-bytes.ts";
import { err, ok, orNull, type Result } from "../../lib/result.ts";
import type { SnapshotMessage } from "../../platform/snapshot-link.ts";
import { decodeHello, type Hello } from "../frame-codec.ts";
import { decodeMessage, encodeMessage } from "../message-codec.ts";

export const CHUNK_BYTES_MAX = 256 * 1024;
/** A chunk, or a start that names a configuration of a thousand members. */
const FRAME_BYTES_MAX = CHUNK_BYTES_MAX + 64 * 1024;

/** Limited because the text is logged. */
const REJECTION_CHARACTERS_MAX = 500;
const UNPRINTABLE = /[^\x20-\x7e]/g;

export type SnapshotFrame =
  | { readonly kind: "start"; readonly hello: Hello; readonly message: SnapshotMessage }
  | { readonly kind: "chunk"; readonly offset: number; readonly data: Uint8Array };

export type SnapshotAck = {
  /** In the first ack only. */
  readonly hello: Hello | null;
  /** The receiver has all bytes before this offset. */
  readonly offset: number;
  readonly verified: boolean;
  /** Why the receiver rejects further data; empty if it does not. */
  readonly refusal: string;
};

export function encodeStart(hello: Hello, message: SnapshotMessage): Uint8Array {
  const value = { hello: { ...hello }, message: encodeMessage(message) };
  return toBytes(wire.SnapshotFrame, { kind: { $case: "start", value } });
}

export function encodeChunk(offset: number, data: Uint8Array): Uint8Array {
  const kind = { $case: "chunk", value: { offset, data } } as const;
  return toBytes(wire.SnapshotFrame, { kind });
}

export function encodeAck(ack: Partial<SnapshotAck>): Uint8Array {
  const { hello, offset = 0, verified = false, refusal: rejection = "" } = ack;
  const wireHello = hello ? { ...hello } : undefined;
  const value = { hello: wireHello, offset, verified, refusal: rejection };
  return toBytes(wire.SnapshotAck, value);
}

/** Total: every byte string gives a frame or an error message. */
export function decodeSnapshotFrame(bytes: Uint8Array): Result<SnapshotFrame, string> {
  if (bytes.length > FRAME_BYTES_MAX) return err(`a frame of ${bytes.length} bytes`);
  // The generated decoders throw on truncated bytes and on integers above 2^53-1.
  const kind = orNull(() => wire.SnapshotFrame.decode(bytes))?.kind;
  if (kind?.$case === "chunk") {
    const { offset, data } = kind.value;
    if (data.length === 0 || data.length > CHUNK_BYTES_MAX)
      return err("an empty or oversized chunk");
    return ok({ kind: "chunk", offset, data });
  }
  if (kind?.$case !== "start") return err("neither a start nor a chunk");
  const hello = kind.value.hello && decodeHello(kind.value.hello);
  const message = kind.value.message && decodeMessage(kind.value.message);
  if (hello?.ok !== true) return err("an incomplete hello");
  if (message?.kind !== "snapshot") return err("an incomplete offer");
  const { from, to } = hello.value;
  if (message.from !== from || message.to !== to) return err("an offer from another peer");
  return ok({ kind: "start", hello: hello.value, message });
}

/** Null for bytes that are not an ack. */
export function decodeAck(bytes: Uint8Array): SnapshotAck | null {
  const ack = orNull(() => wire.SnapshotAck.decode(bytes));
  if (ack === null) return null;
  const hello = ack.hello && decodeHello(ack.hello);
  if (hello?.ok === false) return null;
  const rejection = ack.refusal.replace(UNPRINTABLE, "?").slice(0, REJECTION_CHARACTERS_MAX);
  return {
    hello: hello?.value ?? null,
    offset: ack.offset,
    verified: ack.verified,
    refusal: rejection,
  };
}
