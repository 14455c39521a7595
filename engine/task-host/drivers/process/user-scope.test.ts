import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { inUserScope, userScope } from "./user-scope.ts";

/** A fake systemd-run that records how it was called. */

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-scope-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

function run(systemdRun: string) {
  const script = `#!/bin/sh\necho "$*" >>${directory}/calls\n${systemdRun}\n`;
  writeFileSync(join(directory, "systemd-run"), script, { mode: 0o755 });
  const command = inUserScope(["sh", "-c", 'echo "$$ $1"; exit 3', "sh", "a  b"]);
  const env = { PATH: [directory, process.env["PATH"]].join(delimiter) };
  const child = Bun.spawnSync([...command], { env });
  return { ...child, output: child.stdout.toString() };
}

test("runs a command once, with the same pid, in a delegated scope of the user's manager", () => {
  const { exitCode, pid, output } = run('while [ "$1" != -- ]; do shift; done; shift; exec "$@"');

  expect([exitCode, output]).toEqual([3, `${pid} a  b\n`]);
  const [, call] = readFileSync(join(directory, "calls"), "utf8").split("\n");
  expect(call).toStartWith("--user --scope --quiet --collect --property=Delegate=yes");
  expect(call).toContain(`--unit=nl-task-host-${pid} -- sh -c`);
});

test("still runs the command if there is no user manager", () => {
  const { exitCode, pid, output, stderr } = run("echo 'Failed to connect to bus' >&2; exit 1");

  expect([exitCode, output, stderr.toString()]).toEqual([3, `${pid} a  b\n`, ""]);
});

test("does not mistake another cgroup for its own", () => {
  const manager = "/user.slice/user-1000.slice/user@1000.service/app.slice";

  expect(userScope(`0::${manager}/nl-task-host-7.scope\n`)).toBe(
    `/sys/fs/cgroup${manager}/nl-task-host-7.scope`,
  );
  expect(userScope(`0::${manager}/vte-spawn-7.scope\n`)).toBeNull();
  expect(userScope("4:memory:/nl-task-host-7.scope\n0::/\n")).toBeNull();
});
