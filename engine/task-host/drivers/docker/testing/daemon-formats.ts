import { tarHeader } from "../../../../lib/files/tar-header.ts";

/** A tar whose only entry is a symbolic link. */
export const linkArchive = (link: string): Buffer =>
  Buffer.concat([
    ...tarHeader({ name: "link", link, size: 0, isExecutable: false, modifiedMillis: 0 }),
  ]);

/** A chunk of stdout as Docker sends it. */
export function chunk(text: string): Buffer {
  const header = Buffer.from([1, 0, 0, 0, 0, 0, 0, text.length]);
  return Buffer.concat([header, Buffer.from(text)]);
}

/** A report of nl's init, in standard error. An empty text gives an empty frame. */
export const reportChunk = (key: string, text: string): Buffer =>
  Buffer.concat([Buffer.of(2), chunk(text && `\x1e${key}\x1e${text}\x1e`).subarray(1)]);
