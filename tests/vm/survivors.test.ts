import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { resolve } from "node:path";
import { baseDisk } from "./base-disk.ts";
import { Guest } from "./guest.ts";

/** Daemons of jobs with `kill_mode: process`, under systemd. Each test continues from the one before. */

setDefaultTimeout(1_800_000);

const PORTS = { ada: 7171, root: 7271 } as const;
const USERS = Object.keys(PORTS);

/**
 * It keeps writing to the job's output, and records its own end. The trap starts no program, because
 * systemd also signals the processes that appear while it goes through a scope.
 */
const DAEMON = `trap 'echo stopping; : >$1.stopped; exit' TERM
echo $$ >$1.pid; while echo tick; do sleep 1; done`;

const leave = (name: string): string =>
  `nl run --here --kill-mode process --grace 1s -- sh -c 'sh /opt/daemon ${name} &' >/dev/null`;
/** A write without a reader would end it within a second. */
const STILL_RUNS = "sleep 3; kill -0 $(cat first.pid)";
const HOST_SCOPES =
  "find /sys/fs/cgroup ! -readable -prune -o -name 'nl-task-host-*' -user $(id -u) -print";

let guest: Guest;

beforeAll(async () => {
  const program = resolve(process.env["NL_TEST_PROGRAM"] ?? "dist/nl");
  guest = new Guest(await baseDisk());
  await guest.start([program]);
  await guest.run("root", `mv /opt/* /usr/local/bin/nl; cat >/opt/daemon <<'END'\n${DAEMON}\nEND`);
});

afterAll(() => guest.stop());

test.each(Object.entries(PORTS))("a daemon of %s leaves nl's cgroups", async (user, port) => {
  const up = `nl up --nodes 1 --driver process --port-base ${port} --at-boot >&2`;

  const { stdout } = await guest.run(
    user,
    `${up}; ${leave("first")}; cat /proc/$(cat first.pid)/cgroup`,
  );

  expect(stdout).toMatch(user === "root" ? /^0::\/nl\/detached\n$/ : /\/nl-detached-\w+\.scope\n$/);
});

test("it outlives an upgrade, which replaces the task host", async () => {
  const before = await guest.run("ada", HOST_SCOPES);
  await guest.run("root", "cd /usr/local/bin; cp nl new; mv new nl");

  await guest.run("ada", "nl up --upgrade; nl run --here -- true");
  await guest.until("ada", `test ! -e ${before.stdout.trim()}`);

  await guest.run("ada", STILL_RUNS);
});

test.each(USERS)("it outlives nl down, and the next task host of %s", async (user) => {
  await guest.run(user, "nl down");
  await guest.until(user, `test -z "$(${HOST_SCOPES})"`);

  await guest.run(user, `${STILL_RUNS}; nl up; ${leave("second")}; ${STILL_RUNS}`);
});

test("a shutdown sends it SIGTERM, and waits for no timeout", async () => {
  await guest.reboot();

  const { stdout } = await guest.run(
    "root",
    `ls /home/ada/*.stopped /root/*.stopped
    journalctl -b -1 -o short-monotonic | grep -E 'nl-(task-host|detached)|timed out|Shutting down|is rebooting'`,
  );
  expect(stdout.match(/\.stopped$/gm)).toHaveLength(4);
  expect(stdout).toContain("Shutting down");
  expect(stdout).not.toContain("timed out");
});
