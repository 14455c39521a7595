import { expect, test } from "bun:test";
import { closeSync, openSync, readSync } from "node:fs";
import { isUnreadFile } from "./unread-file.ts";

test("a file is unread until its first byte is read, and the check reads nothing", () => {
  const [file, empty] = [openSync(import.meta.path, "r"), openSync("/dev/null", "r")];
  const first = Buffer.alloc(6);

  const before = isUnreadFile(file);
  readSync(file, first);

  expect([before, isUnreadFile(file), isUnreadFile(empty)]).toEqual([true, false, false]);
  expect(first.toString()).toBe("import");
  for (const fd of [file, empty]) closeSync(fd);
});
