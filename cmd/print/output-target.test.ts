import { expect, spyOn, test } from "bun:test";
import * as fs from "node:fs";
import {
  appendFileSync,
  closeSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { positionInFile } from "./output-target.ts";

test.each([
  ["from its beginning, as with >", "w", "", "second\n"],
  ["behind what was there, as with >>", "a", "before\n", "before\nsecond\n"],
  ["from the middle, as in a script's own >", "r+", "before\n", "early\nsecond\n"],
])("a file is rewritten %s", (_how, flags, before, after) => {
  const directory = mkdtempSync(join(tmpdir(), "nl-target-"));
  const path = join(directory, "out");
  writeFileSync(path, before);
  const fd = openSync(path, flags);
  if (flags === "r+") writeSync(fd, "early\n");
  const own = { bytes: 0 };
  const truncate = positionInFile(fd, own);
  own.bytes += writeSync(fd, "first, and longer\n");

  const isCut = truncate();
  writeSync(fd, "second\n");

  closeSync(fd);
  expect(isCut).toBe(true);
  expect(readFileSync(path, "utf8")).toBe(after);
  rmSync(directory, { recursive: true });
});

test.each([
  ["as with >>", "a"],
  ["through the same descriptor, as under make -j >log", "w"],
])("a file is left whole if another program wrote to it %s", (_how, flags) => {
  const directory = mkdtempSync(join(tmpdir(), "nl-target-"));
  const path = join(directory, "out");
  const fd = openSync(path, flags);
  const own = { bytes: 0 };
  const truncate = positionInFile(fd, own);
  own.bytes += writeSync(fd, "own\n");
  appendFileSync(flags === "a" ? path : fd, "other\n");

  const isCut = truncate();

  closeSync(fd);
  expect(isCut).toBe(false);
  expect(readFileSync(path, "utf8")).toBe("own\nother\n");
  rmSync(directory, { recursive: true });
});

test("a file that has both streams is rewritten for every attempt", () => {
  const directory = mkdtempSync(join(tmpdir(), "nl-target-"));
  const path = join(directory, "out");
  const fd = openSync(path, "w");
  const own = { bytes: 0 };
  const streams = [positionInFile(fd, own), positionInFile(fd, own)];

  const cuts = ["first\n", "second\n"].flatMap((text) => {
    own.bytes += writeSync(fd, text);
    return streams.map((truncate) => truncate());
  });

  closeSync(fd);
  expect(cuts).toEqual([true, true, true, true]);
  expect(readFileSync(path, "utf8")).toBe("");
  rmSync(directory, { recursive: true });
});

test("a file is left whole on a client without /proc, such as macOS", () => {
  const directory = mkdtempSync(join(tmpdir(), "nl-target-"));
  const fd = openSync(join(directory, "out"), "w");
  using _missing = spyOn(fs, "readFileSync").mockImplementation(() => {
    throw Object.assign(new Error("no such file"), { code: "ENOENT" });
  });

  const truncate = positionInFile(fd, { bytes: 0 });

  expect(truncate()).toBe(false);
  closeSync(fd);
  rmSync(directory, { recursive: true });
});
