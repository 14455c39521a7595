import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";

/** Which fields of a message are messages themselves, by their numbers. */
export type MessageFields = { readonly [field: number]: MessageFields };

/** Higher than any that nl uses. */
const LATER_FIELD = 1_000;

/** The same message as a later version may write it, with unknown fields in every part. */
export function fromNewerVersion(bytes: Uint8Array, fields: MessageFields): Uint8Array {
  const reader = new BinaryReader(bytes);
  const writer = new BinaryWriter();
  // Read as a tag it would be that of a first field, and take what follows for its value.
  writer.tag(LATER_FIELD, WireType.Varint).uint32(8);
  while (reader.pos < reader.len) {
    const start = reader.pos;
    const [field, type] = reader.tag();
    const inner = fields[field];
    if (inner === undefined) {
      reader.skip(type, field);
      writer.raw(bytes.slice(start, reader.pos));
    } else {
      writer.tag(field, type).bytes(fromNewerVersion(reader.bytes(), inner));
    }
  }
  writer.tag(LATER_FIELD + 1, WireType.LengthDelimited).string("what is new");
  return writer.finish();
}
