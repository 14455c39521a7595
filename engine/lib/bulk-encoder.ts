import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { asBuffer } from "./as-buffer.ts";

type Codec<T> = { readonly encode: (message: T, writer: BinaryWriter) => BinaryWriter };

/** Keeps its buffer, of up to twice the size of the largest message. */
let writer = new BinaryWriter();

/** Encodes messages that carry much data. The generated serializer allocates four times their size. */
export const bulkEncoder =
  <T>(codec: Codec<T>) =>
  (message: T): Buffer => {
    try {
      return asBuffer(codec.encode(message, writer).finish());
    } catch (error) {
      // The next message must not begin with a part of this one.
      writer = new BinaryWriter();
      throw error;
    }
  };
