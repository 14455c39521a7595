import { expect, test } from "bun:test";
import { readdirSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import type { World } from "../cli/world.ts";
import { livingProcess } from "./process-file.ts";
import { withRootLock } from "./root-lock.ts";

const interrupted = new AbortController().signal;
const fakeWorld = (env: World["env"]) => ({ env, err: () => {}, interrupted }) as unknown as World;

test("only one nl holds a cluster's lock at a time, whatever the environment", async () => {
  const root = `/none/${crypto.randomUUID()}`;
  const { promise: isDone, resolve: finish } = Promise.withResolvers<void>();
  const done: string[] = [];

  const first = withRootLock(root, fakeWorld({ XDG_RUNTIME_DIR: "/none" }), async () => {
    await isDone;
    done.push("first");
  });
  const second = withRootLock(root, fakeWorld({}), async () => void done.push("second"));
  finish();
  await Promise.all([first, second]);

  expect(done).toEqual(["first", "second"]);
});

test("a missing or different TMPDIR does not change the lock", async () => {
  const before = process.env["TMPDIR"];
  const root = `/none/${crypto.randomUUID()}`;
  process.env["TMPDIR"] = "/none";
  try {
    expect(await withRootLock(root, fakeWorld({}), async () => "done")).toBe("done");
  } finally {
    if (before === undefined) delete process.env["TMPDIR"];
    else process.env["TMPDIR"] = before;
  }
});

test("a cluster can stop and start when the disk is too full for the lock", async () => {
  const root = `/none/${crypto.randomUUID()}`;
  const locks = () => readdirSync("/tmp").filter((name) => /^nl-.*\.lock/.test(name));
  const isOurs = (name: string) => livingProcess(join("/tmp", name)) === process.pid;
  const lock = await withRootLock(root, fakeWorld({}), async () => locks().find(isOurs) ?? "");
  for (const end of ["", `.new-${process.pid}`]) {
    symlinkSync("/dev/full", join("/tmp", `${lock}.${process.pid}${end}`));
  }

  const done = await withRootLock(root, fakeWorld({}), async () => "done");

  expect(done).toBe("done");
  expect(locks().filter((name) => name.startsWith(lock))).toEqual([]);
});
