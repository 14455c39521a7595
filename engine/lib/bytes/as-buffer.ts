/** The same bytes, not a copy, with a Buffer's methods. */
export const asBuffer = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);

/** Like `Buffer.concat`, but a single part is not copied. */
export const joinBytes = (parts: readonly Uint8Array[]): Buffer =>
  parts.length === 1 && parts[0] !== undefined ? asBuffer(parts[0]) : Buffer.concat(parts);

/** The codec of a message that is already encoded. */
export const asIs = (bytes: Buffer): Buffer => bytes;
