import { expect, test } from "bun:test";
import { Readable } from "node:stream";
import { readTar } from "../../../engine/blobs/formats/read-tar.ts";
import type { OutputChunk } from "../../../engine/client/client.ts";
import { paddingAfter, tarHeader } from "../../../engine/lib/files/tar-header.ts";
import { LineSplitter } from "../../../engine/ui/view/logs/line-splitter.ts";
import { readItems } from "../../uploads/item-list.ts";
import { splitLines } from "./read-lines.ts";

type Reader = (chunks: readonly Uint8Array[]) => Promise<readonly string[]>;

const LINES = ["é漢🙂", "last é"];
const TEXT = `${LINES.join("\r\n")}\r\n`;

const ENCODED = {
  "UTF-8": Buffer.from(TEXT),
  "UTF-8 with a byte order mark": Buffer.from(`\uFEFF${TEXT}`),
  "UTF-16LE": Buffer.from(`\uFEFF${TEXT}`, "utf16le"),
  "UTF-16BE": Buffer.from(`\uFEFF${TEXT}`, "utf16le").swap16(),
};

/** The bytes as two chunks, divided at each position, and then as chunks of one byte. */
const everySplit = (bytes: Uint8Array): readonly (readonly Uint8Array[])[] => [
  ...Array.from(bytes, (_, at) => [bytes.subarray(0, at), bytes.subarray(at)]),
  Array.from(bytes, (byte) => Uint8Array.of(byte)),
];

async function expectLines(read: Reader, bytes: Uint8Array): Promise<void> {
  for (const chunks of everySplit(bytes)) expect(await read(chunks)).toEqual(LINES);
}

test.each(Object.entries(ENCODED))("JSON lines in %s can be split anywhere", (_, bytes) =>
  expectLines((chunks) => Array.fromAsync(splitLines(Readable.from(chunks))), bytes),
);

test.each(Object.entries(ENCODED))("a list of items in %s can be split anywhere", (_, bytes) =>
  expectLines(async (chunks) => {
    const list = await readItems(Readable.from(chunks), { name: "input", endsWithNul: false });
    return list.bytes.toString().split("\0", list.count);
  }, bytes),
);

test("the output that nl top shows can be split anywhere", () =>
  expectLines(
    async (chunks) => {
      const splitter = new LineSplitter((line) => line);
      const rest = { offset: 0, written: [], skippedBytes: 0 };
      return chunks
        .flatMap((data) => splitter.take({ ...rest, data } as Partial<OutputChunk> as OutputChunk))
        .map(({ text }) => text);
    },
    Buffer.from(`${LINES.join("\n")}\n`),
  ));

test("an archive can be split anywhere", () => {
  const [name = "", content = ""] = LINES;
  const size = Buffer.byteLength(content);
  const header = tarHeader({ name, size, link: "", isExecutable: false, modifiedMillis: 0 });
  const archive = Buffer.concat([
    ...header,
    Buffer.from(content),
    Buffer.alloc(paddingAfter(size)),
  ]);

  return expectLines(async (chunks) => {
    const texts = [];
    for await (const member of readTar(Readable.from(chunks))) {
      texts.push(`${member.name}`, `${Buffer.concat(await Array.fromAsync(member.content()))}`);
    }
    return texts;
  }, archive);
});
