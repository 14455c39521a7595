import { expect, test } from "bun:test";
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
