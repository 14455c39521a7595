import { expect, test } from "bun:test";
import { succeeds } from "../../lib/result.ts";
import { awaitSpace } from "./await-space.ts";

test.each([
  ["SQLITE_FULL", "", true],
  ["SQLITE_IOERR_WRITE", "", true],
  ["SQLITE_IOERR_TRUNCATE", "", true],
  ["SQLITE_IOERR_FSYNC", "", false],
  ["EDQUOT", "write", true],
  ["ENOSPC", "fdatasync", true],
  ["EIO", "fdatasync", false],
  ["EIO", "write", false],
])("a write of the log that fails with %s %s is repeated: %p", (code, syscall, isRepeated) => {
  let tries = 0;
  const write = (): void => {
    if (++tries === 1) throw Object.assign(new Error(code), { code, syscall });
  };

  const isWritten = succeeds(() => awaitSpace(import.meta.dir, write));

  expect({ isWritten, tries }).toEqual({ isWritten: isRepeated, tries: isRepeated ? 2 : 1 });
});
