import type { BinaryWriter } from "@bufbuild/protobuf/wire";

/** The tag of field 3, which is `data` in these messages. Its length and bytes follow. */
const DATA_TAG = (3 << 3) | 2;
const NO_DATA = Buffer.alloc(0);

type Codec<T> = { readonly encode: (message: T) => BinaryWriter };

/** Encodes a message, copying its data once. The generated encoder copies it three times. */
export const withDataBytes =
  <T extends { readonly data: Uint8Array }>(codec: Codec<T>) =>
  (message: T): Buffer => {
    const { data } = message;
    const fields = codec.encode({ ...message, data: NO_DATA });
    if (data.length === 0) return Buffer.from(fields.finish());
    return Buffer.concat([fields.uint32(DATA_TAG).uint32(data.length).finish(), data]);
  };
