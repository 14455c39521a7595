import { expect, test } from "bun:test";
import { Readable } from "node:stream";
import { decodeText } from "../../../engine/lib/text/decode-text.ts";
import { everySplit } from "../../../tests/support/every-split.ts";
import { splitLines } from "./read-lines.ts";

async function linesIn(text: string, chunkBytes: number): Promise<readonly string[]> {
  const bytes = Buffer.from(text);
  const chunks = async function* () {
    for (let at = 0; at < bytes.length; at += chunkBytes) yield bytes.subarray(at, at + chunkBytes);
  };
  return Array.fromAsync(splitLines(chunks()));
}

test.each([1, 3, 1_000])("only a line feed ends a line, in chunks of %d", async (size) => {
  const spec = JSON.stringify({ command: ["echo", "a\u2028b\u2029é\u0085"] });

  expect(await linesIn(`${spec}\r\n\n${spec}\rx\nlast`, size)).toEqual([
    spec,
    "",
    `${spec}\rx`,
    "last",
  ]);
  expect(await linesIn("", size)).toEqual([]);
});

test("reads lines with a byte order mark, wherever the input is split", async () => {
  const text = '\uFEFF{"run":"é漢🙂"}\r\nlast\r\n';
  const littleEndian = Buffer.from(text, "utf16le");
  const bigEndian = Buffer.from(littleEndian).swap16();
  const utf8 = Buffer.from(text);

  for (const bytes of [littleEndian, bigEndian, utf8]) {
    for (const chunks of everySplit(bytes)) {
      const lines = await Array.fromAsync(splitLines(Readable.from(chunks)));
      expect(lines).toEqual(['{"run":"é漢🙂"}', "last"]);
    }
    expect(decodeText(bytes)).toBe(text.slice(1));
  }
});
