import { BinaryWriter } from "@bufbuild/protobuf/wire";

export type Codec<T> = { readonly encode: (message: T, writer: BinaryWriter) => BinaryWriter };

/** Keeps its buffer, of up to twice the size of the largest message. */
let writer = new BinaryWriter();

/**
 * Encodes a protobuf message. All calls share one writer, because growing a new one for each
 * message costs a third of the time. Rethrows the codec's errors.
 */
export function toBytes<T>(codec: Codec<T>, message: T): Uint8Array {
  try {
    return codec.encode(message, writer).finish();
  } catch (cause) {
    // A partial message must not become the start of the next one.
    writer = new BinaryWriter();
    throw cause;
  }
}
