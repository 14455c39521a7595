import { expect, test } from "bun:test";
import { paddingAfter, type TarEntry, tarHeader } from "../../lib/files/tar-header.ts";
import { changeText } from "../../model/notes/change-text.ts";
import { compareArchives } from "./compare-uploads.ts";

async function* archive(...entries: Partial<TarEntry>[]): AsyncGenerator<Uint8Array> {
  for (const entry of entries) {
    const defaults = { name: "a", link: "", size: 0, isExecutable: false, modifiedMillis: 0 };
    const size = entry.size ?? 0;
    yield* tarHeader({ ...defaults, ...entry });
    if (size > 0) yield Buffer.alloc(size + paddingAfter(size));
  }
}

const compare = async (before: AsyncIterable<Uint8Array>, ...after: AsyncIterable<Uint8Array>[]) =>
  (await compareArchives([before], after)).map(changeText);

test("ignores modification times, directories and a leading ./", async () => {
  const after = archive({ name: "d/" }, { name: "./a", modifiedMillis: 5_000 });

  expect(await compare(archive({}), after)).toEqual([]);
});

test.each([{ size: 1 }, { isExecutable: true }, { link: "b" }])("detects %j", async (change) => {
  expect(await compare(archive({}), archive(change))).toEqual(["1 uploaded file: a"]);
});

test("ignores how the files are divided into archives", async () => {
  const divided = [archive({}), archive({ name: "b" }, { name: "c" })];

  expect(await compare(archive({}, { name: "b" }), ...divided)).toEqual(["1 uploaded file: c"]);
});

test("counts all files, and names the first ten", async () => {
  const files = [..."abcdefghijkl"].map((name) => ({ name }));

  expect(await compare(archive(), archive(...files))).toEqual([
    "12 uploaded files: a, b, c, d, e, f, g, h, i, j, …",
  ]);
});

test("reports an unreadable upload as changed", async () => {
  async function* damaged(): AsyncGenerator<Uint8Array> {
    yield Buffer.alloc(512, 1);
  }

  expect(await compare(archive({}), damaged())).toEqual(["upload"]);
});
