import { expect, test } from "bun:test";
import { closeSync, mkdirSync, openSync, readFileSync, readSync } from "node:fs";
import { fsFailure } from "./fs-failure.ts";

function caught(work: () => unknown): unknown {
  try {
    return work();
  } catch (error) {
    return error;
  }
}

test("a system error becomes a message with its path and a hint", () => {
  const missing = fsFailure(caught(() => readFileSync("/nowhere/at-all")));
  const file = fsFailure(caught(() => mkdirSync("/etc/passwd/x")));

  expect(missing?.error).toMatchObject({
    code: "refused",
    message: "/nowhere/at-all: it does not exist (ENOENT)",
    hint: "check the path",
  });
  expect(file?.error.message).toBe(
    "/etc/passwd/x: a component of the path is not a directory (ENOTDIR)",
  );
});

test("reading a descriptor that is open only for writing is the user's error", () => {
  const fd = openSync("/dev/null", "w");

  const failure = fsFailure(caught(() => readSync(fd, Buffer.alloc(1))));

  closeSync(fd);
  expect(failure?.error.hint).toBe("check the redirections of the command");
});

test("other errors are not converted", () => {
  expect(fsFailure(new TypeError("undefined is not a function"))).toBeNull();
  expect(fsFailure("text")).toBeNull();
  expect(fsFailure(Object.assign(new Error("x"), { code: "EWHATEVER" }))).toBeNull();
});
