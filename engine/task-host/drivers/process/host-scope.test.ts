import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { inScope, isBelowScope, userScope } from "./host-scope.ts";

/** A fake systemd-run that records how it was called. */

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "nl-scope-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const MANAGER = "/user.slice/user-1000.slice/user@1000.service/app.slice";
const EXEC = 'while [ "$1" != -- ]; do shift; done; shift; exec "$@"';

function run(systemdRun: string, cgroups = "0::/\n") {
  const script = `#!/bin/sh\necho "$*" >>${directory}/calls\n${systemdRun}\n`;
  writeFileSync(join(directory, "systemd-run"), script, { mode: 0o755 });
  const command = inScope(["sh", "-c", 'echo "$$ $1"; exit 3', "sh", "a  b"], {
    isSystem: false,
    cgroups,
  });
  const env = { PATH: [directory, process.env["PATH"]].join(delimiter) };
  const child = Bun.spawnSync([...command], { env });
  return { ...child, output: child.stdout.toString() };
}

test("runs a command once, with the same pid, in a delegated scope of the user's manager", () => {
  const { exitCode, pid, output } = run(EXEC);

  expect([exitCode, output]).toEqual([3, `${pid} a  b\n`]);
  const [, call] = readFileSync(join(directory, "calls"), "utf8").split("\n");
  expect(call).toStartWith("--user --scope --quiet --collect --property=Delegate=yes");
  expect(call).toContain(`--unit=nl-task-host-${pid} -- sh -c`);
});

test.each([
  [`0::${MANAGER}/nl.service\n`, "--property=Before=nl.service --unit"],
  ["0::/system.slice/nl.service\n", "--property=TimeoutStopSec=110 --unit"],
])("the scope signals only the host, after an agent of the same manager: %j", (cgroups, last) => {
  run(EXEC, cgroups);

  const [, call] = readFileSync(join(directory, "calls"), "utf8").split("\n");
  expect(call).toContain(" --property=KillSignal=SIGURG ");
  expect(call).toContain(last);
});

test("still runs the command if there is no user manager", () => {
  const { exitCode, pid, output, stderr } = run("echo 'Failed to connect to bus' >&2; exit 1");

  expect([exitCode, output, stderr.toString()]).toEqual([3, `${pid} a  b\n`, ""]);
});

test("does not mistake another cgroup for its own", () => {
  expect(userScope(`0::${MANAGER}/nl-task-host-7.scope\n`)).toBe(
    `/sys/fs/cgroup${MANAGER}/nl-task-host-7.scope`,
  );
  expect(userScope(`0::${MANAGER}/vte-spawn-7.scope\n`)).toBeNull();
  expect(userScope("4:memory:/nl-task-host-7.scope\n0::/\n")).toBeNull();
});

test.each([
  [`/app.slice/nl-task-host-${process.pid}.scope`, true],
  [`/app.slice/nl-task-host-${process.pid}.scope/nl/key/host`, true],
  [`/app.slice/nl-task-host-${process.pid}0.scope`, false],
])("a host in %s is below its scope: %p", (path, expected) => {
  expect(isBelowScope(`0::${path}\n`)).toBe(expected);
});
