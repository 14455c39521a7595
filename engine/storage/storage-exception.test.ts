import { expect, test } from "bun:test";
import { describeWriteError } from "../model/disk/low-disk-messages.ts";
import { writeFailureOf } from "../model/disk/shortage.ts";
import { toStorageError } from "./storage-exception.ts";

test("too many open files is not a disk failure, and background work is retried", () => {
  const thrown = { code: "EMFILE", syscall: "open" };

  const error = toStorageError("writing", Object.assign(new Error("too many"), thrown));

  expect(error).toEqual({ kind: "full", detail: expect.stringContaining("ulimit -n") });
});

test("a write that exceeds a quota is a lack of space, also if closing the file then fails", () => {
  const failure = (syscall: string) =>
    Object.assign(new Error(`EDQUOT: unknown error, ${syscall}`), { code: "EDQUOT", syscall });
  const thrown = new SuppressedError(failure("close"), failure("write"));

  const error = toStorageError("writing", thrown);

  expect(error).toEqual({ kind: "full", detail: expect.stringContaining("exceeded, write") });
  expect(writeFailureOf(thrown)).toBe("EDQUOT");
  expect(describeWriteError(thrown)).toContain("exceeded, write");
});
