import { expect, test } from "bun:test";
import { closeSync, openSync, readFileSync, readSync, writeSync } from "node:fs";
import { createPipe } from "../../../engine/task-host/libc.ts";
import { hasUnreadInput } from "./unread-input.ts";

test("a file has unread input until its end, and the check reads nothing", () => {
  const [file, empty] = [openSync(import.meta.path, "r"), openSync("/dev/null", "r")];
  const first = Buffer.alloc(6);

  const before = hasUnreadInput(file);
  readSync(file, first);
  const within = hasUnreadInput(file);
  readFileSync(file);

  expect([before, within, hasUnreadInput(file)]).toEqual([true, true, false]);
  expect([first.toString(), hasUnreadInput(empty)]).toEqual(["import", false]);
  for (const fd of [file, empty]) closeSync(fd);
});

test("a pipe has unread input until it is empty and has no writer", () => {
  const { readFd, writeFd } = createPipe();

  const open = hasUnreadInput(readFd);
  writeSync(writeFd, "a");
  closeSync(writeFd);
  const filled = hasUnreadInput(readFd);
  readSync(readFd, Buffer.alloc(1));

  expect([open, filled, hasUnreadInput(readFd)]).toEqual([true, true, false]);
  closeSync(readFd);
});
