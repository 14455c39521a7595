/** A tar of one entry, as far as it is read. */
export function entry(fields: { readonly type: string; readonly linkTo: string }): Buffer {
  const header = Buffer.alloc(512);
  header.write("0", 124);
  header.write(fields.type, 156);
  header.write(fields.linkTo, 157);
  return header;
}

/** A chunk of stdout as Docker sends it. */
export function chunk(text: string): Buffer {
  const header = Buffer.from([1, 0, 0, 0, 0, 0, 0, text.length]);
  return Buffer.concat([header, Buffer.from(text)]);
}

/** A report of nl's init, in standard error. An empty text gives an empty frame. */
export const reportChunk = (key: string, text: string): Buffer =>
  Buffer.concat([Buffer.of(2), chunk(text && `\x1e${key}\x1e${text}\x1e`).subarray(1)]);
