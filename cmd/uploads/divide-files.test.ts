import { expect, test } from "bun:test";
import { ARCHIVES_MAX } from "../../engine/model/blobs/divided-upload.ts";
import { ARCHIVE_BYTES, divideFiles, isWorthDividing } from "./divide-files.ts";

const filesOf = (count: number, bytesMax: number) =>
  Array.from({ length: count }, (_, at) => ({
    name: `src/${10_000 + at}`,
    size: (at * 7_919_993) % bytesMax,
  }));

const FILES = filesOf(600, 200_000);

test("the cuts never change, because stored schedules depend on them", () => {
  expect(divideFiles(FILES.slice(0, 150)).map(({ length }) => length)).toMatchInlineSnapshot(`
    [
      21,
      12,
      13,
      5,
      9,
      19,
      19,
      22,
      19,
      7,
      4,
    ]
  `);
  expect(divideFiles(filesOf(2_048, 1)).map(({ length }) => length)).toMatchInlineSnapshot(`
    [
      499,
      4,
      237,
      644,
      109,
      555,
    ]
  `);
  expect([2_047, 2_048].map((count) => isWorthDividing(filesOf(count, 1)))).toEqual([false, true]);
});

test("a file that grows or shrinks costs at most one full archive, wherever it is", () => {
  const before = new Set(divideFiles(FILES).map((files) => JSON.stringify(files)));

  for (const [at, file] of [...FILES.entries()].filter(([at]) => at % 7 === 0)) {
    const size = at % 2 === 0 ? 1 : 300_000;
    const edited = FILES.with(at, { ...file, size });
    const archives = divideFiles(edited);

    const stored = archives.filter((files) => !before.has(JSON.stringify(files))).flat();
    expect(archives.flat()).toEqual(edited);
    expect(stored.reduce((sum, one) => sum + one.size, 0)).toBeLessThan(ARCHIVE_BYTES + size);
  }
});

test("a large file stands alone", () => {
  const large = { name: "src/10300", size: 400e6 };

  expect(divideFiles(FILES.with(300, large))).toContainEqual([large]);
  expect(divideFiles([large])).toEqual([[large]]);
});

test("a huge directory gets larger archives instead of more", () => {
  const files = filesOf(2_000, 50e6);

  const archives = divideFiles(files);

  expect(archives.length).toBeWithin(ARCHIVES_MAX / 4, ARCHIVES_MAX + 1);
  expect(archives.flat()).toEqual(files);
});
