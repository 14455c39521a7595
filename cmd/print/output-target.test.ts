import { expect, test } from "bun:test";
import {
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
  const truncate = positionInFile(fd);
  writeSync(fd, "first, and longer\n");

  const isCut = truncate();
  writeSync(fd, "second\n");

  closeSync(fd);
  expect(isCut).toBe(true);
  expect(readFileSync(path, "utf8")).toBe(after);
  rmSync(directory, { recursive: true });
});
