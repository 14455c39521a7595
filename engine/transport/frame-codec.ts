import { RaftFrame } from "../../proto/gen/nl/v1/raft.ts";
import { toBytes } from "../lib/bytes/to-bytes.ts";
import { err, ok, type Result } from "../lib/result.ts";
import type { PeerId, UnixMillis } from "../model/ids.ts";
import type { Message } from "../raft/types.ts";
import { decodeMessage, encodeMessage } from "./message-codec.ts";

/** The largest frame that a Raft stream accepts. */
export const FRAME_BYTES_MAX = 1024 * 1024;
/**
 * Bytes encoded at a time: a few milliseconds for small entries. One large message may exceed it.
 */
export const FRAME_BYTES_WANTED = 256 * 1024;
export const FRAME_MESSAGES_MAX = 4096;

/** The first frame in each direction: the sender, the intended receiver and the sender's `life`. */
export type Hello = {
  readonly clusterId: string;
  readonly from: PeerId;
  readonly to: PeerId;
  readonly storeId: string;
  /** The store ID that the sender expects the receiver to have. */
  readonly toStoreId: string;
  /** Random per process, never 0. */
  readonly life: number;
  /** `host:port` of the sender's own listener. */
  readonly address: string;
};

/** Why a connection is rejected: a `HandshakeError` kind, or the protocol rule that it violated. */
export type Rejection = {
  readonly kind: string;
  readonly detail: string;
  /** Set if the caller expects the store ID that this node had before a recovery. */
  readonly recoveryAgeMillis?: number | undefined;
};

export type Frame =
  | { readonly kind: "hello"; readonly hello: Hello }
  | { readonly kind: "rejection"; readonly rejection: Rejection }
  /** `rejectedCount` counts the messages that were dropped as malformed. */
  | {
      readonly kind: "batch";
      readonly messages: readonly Message[];
      readonly clockAt: UnixMillis;
      readonly rejectedCount: number;
    };

export type FrameError = {
  readonly kind: "too-large" | "malformed" | "too-many" | "empty";
  readonly detail: string;
};

/** Names, ids and addresses: short printable ASCII, so that nothing hostile reaches a log. */
const TEXT = /^[\x21-\x7e]{1,255}$/;
const SENTENCE = /^[\x20-\x7e]{0,255}$/;

export const encodeHello = (hello: Hello): Uint8Array =>
  encode({ kind: { $case: "hello", value: { ...hello } } });

export const encodeBatch = (messages: readonly Message[], clockAt: UnixMillis): Uint8Array =>
  encode({ kind: { $case: "batch", value: { messages: messages.map(encodeMessage), clockAt } } });

export const encodeRejection = (rejection: Rejection): Uint8Array =>
  encode({ kind: { $case: "refusal", value: { ...rejection } } });

/** Total: every byte string gives a frame or an error. The size is checked before anything else. */
export function decodeFrame(bytes: Uint8Array): Result<Frame, FrameError> {
  if (bytes.length > FRAME_BYTES_MAX) {
    return reject("too-large", `${bytes.length} bytes exceed the limit of ${FRAME_BYTES_MAX}`);
  }
  const frame = decode(bytes);
  if (!frame.ok) return frame;
  const { kind } = frame.value;
  if (kind === undefined) return reject("empty", "not a hello, a batch or a rejection");
  if (kind.$case === "hello") {
    const hello = decodeHello(kind.value);
    return hello.ok ? ok({ kind: "hello", hello: hello.value }) : hello;
  }
  if (kind.$case === "refusal") {
    const { kind: why, detail, recoveryAgeMillis } = kind.value;
    if (!TEXT.test(why) || !SENTENCE.test(detail))
      return reject("malformed", "a malformed rejection");
    return ok({ kind: "rejection", rejection: { kind: why, detail, recoveryAgeMillis } });
  }
  if (kind.value.messages.length > FRAME_MESSAGES_MAX) {
    return reject("too-many", `${kind.value.messages.length} messages in one frame`);
  }
  const messages = kind.value.messages.map(decodeMessage).filter((message) => message !== null);
  const rejectedCount = kind.value.messages.length - messages.length;
  return ok({ kind: "batch", messages, clockAt: kind.value.clockAt as UnixMillis, rejectedCount });
}

/** Shared by every stream whose first frame identifies the sender. */
export function decodeHello(
  hello: Omit<Hello, "from" | "to"> & { readonly from: number; readonly to: number },
): Result<Hello, FrameError> {
  const { clusterId, from, to, storeId, toStoreId, life, address } = hello;
  const isPlain = [clusterId, storeId, toStoreId, address].every((text) => TEXT.test(text));
  if (!isPlain || from === 0 || to === 0 || life === 0) {
    return reject("malformed", "an incomplete hello");
  }
  const ends = { from: from as PeerId, to: to as PeerId };
  return ok({ clusterId, ...ends, storeId, toStoreId, life, address });
}

const encode = (frame: RaftFrame): Uint8Array => toBytes(RaftFrame, frame);

/** The generated decoder throws on truncated bytes and on integers above 2^53-1. */
function decode(bytes: Uint8Array): Result<RaftFrame, FrameError> {
  try {
    return ok(RaftFrame.decode(bytes));
  } catch (error) {
    return reject("malformed", error instanceof Error ? error.message : String(error));
  }
}

const reject = (kind: FrameError["kind"], detail: string): Result<never, FrameError> =>
  err({ kind, detail });
