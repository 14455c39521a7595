/** The bytes as two chunks, divided at each position, and then as chunks of one byte. */
export const everySplit = (bytes: Uint8Array): readonly (readonly Uint8Array[])[] => [
  ...Array.from(bytes, (_, at) => [bytes.subarray(0, at), bytes.subarray(at)]),
  Array.from(bytes, (byte) => Uint8Array.of(byte)),
];
