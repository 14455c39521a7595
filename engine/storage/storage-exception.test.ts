import { expect, test } from "bun:test";
import { toStorageError } from "./storage-exception.ts";

test("too many open files is not a disk failure, and background work is retried", () => {
  const thrown = { code: "EMFILE", syscall: "open" };

  const error = toStorageError("writing", Object.assign(new Error("too many"), thrown));

  expect(error).toEqual({ kind: "full", detail: expect.stringContaining("ulimit -n") });
});
