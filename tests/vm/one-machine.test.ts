import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { $ } from "bun";
import { baseDisk } from "./base-disk.ts";
import { Guest } from "./guest.ts";

/** nl on a Debian machine with systemd and cgroup v2. Each test continues from the one before. */

setDefaultTimeout(1_200_000);

const directory = mkdtempSync(join(tmpdir(), "nl-vm-"));
let guest: Guest;

beforeAll(async () => {
  const [program, deb] = [process.env["NL_TEST_PROGRAM"] ?? "dist/nl", join(directory, "nl.deb")];
  await $`${import.meta.dir}/../../scripts/debian/build ${program} amd64 ${deb}`.quiet();
  guest = new Guest(await baseDisk());
  await guest.start([deb]);
  await guest.run("root", "dpkg -i /opt/nl.deb");
});

afterAll(async () => {
  await guest.stop();
  rmSync(directory, { recursive: true });
});

type Attempt = { readonly end: string; readonly exitCode: number; readonly detail: string };
type Job = { readonly id: string; readonly state: string; readonly attempts: readonly Attempt[] };

const UP = "NL_SLOTS=24 nl up --nodes 1";
const INTERRUPTED = { end: "drained", detail: "the node was shut down" };

/** The first attempt waits for SIGTERM, then takes `seconds` to exit with `code`. */
const trapping = (seconds: number, code: number): string =>
  `sh -c 'test $NL_ATTEMPT = 1 || exit 0; trap "sleep ${seconds}; exit ${code}" TERM; sleep 9999 & wait'`;
const SLEEPING = "sh -c 'test $NL_ATTEMPT != 1 || exec sleep 9999'";

const untilSleeping = (count: number): string =>
  `until test $(pgrep -cfx 'sleep 9999') = ${count}; do sleep 1; done`;
const untilLoggedOut = (user: string): Promise<void> =>
  guest.until("root", `test -z "$(loginctl list-sessions --no-legend | grep -w ${user})"`);

/** Waits for the jobs with this name, and returns their records. */
async function finished(user: string, name: string): Promise<readonly Job[]> {
  await guest.until(user, `ids=$(nl ps -q --name ${name}); test -z "$ids"`);
  const script = `for id in $(nl ps --all -q --name ${name}); do nl inspect $id -o jsonl; done`;
  const { code, stdout, stderr } = await guest.login(user, script);
  expect({ code, stderr }).toMatchObject({ code: 0 });
  const jobs = Bun.JSONL.parse(stdout) as readonly Job[];
  for (const { id, state, attempts } of jobs) {
    const ends = attempts.map(({ end, exitCode, detail }) => `${end} ${exitCode} ${detail}`.trim());
    console.log(`${id} ${state}: ${ends.join("; then ")}`);
  }
  return jobs;
}

describe("an ordinary user", () => {
  test("--at-boot takes over a running cluster, which then survives a logout", async () => {
    const { stdout, stderr } = await guest.run(
      "ada",
      `${UP}
      nl submit --name long --on-lost rerun --here -- ${SLEEPING}
      ${untilSleeping(1)}
      nl schedule add tick --every 1m --here -- sh -c 'cat /proc/sys/kernel/random/boot_id >>ticks'
      nl up --at-boot
      nl status`,
    );
    await untilLoggedOut("ada");

    expect(stderr).toContain("unless the cluster starts at boot: nl up --at-boot\n");
    expect(stdout).toMatch(/^boot +systemd/m);
    await guest.run("ada", "pgrep -fx 'sleep 9999'; nl doctor | grep '✓ boot'");
  });

  test("jobs have limits, and the elements of a map share a sandbox", async () => {
    const { stdout, stderr } = await guest.run(
      "ada",
      `nl run -m 48Mi -- tail /dev/zero || true
      seq 6 | nl map -j 1 -- sh -c 'cat /proc/1/comm' {}`,
    );

    expect(stderr).toContain("exceeded its memory limit of 48 MiB");
    expect(stdout).toEndWith("nl-starter\n");
  });

  test("an upgrade of the package keeps jobs running", async () => {
    const before = await guest.run("ada", "pgrep -fx 'sleep 9999'");

    await guest.run("root", "dpkg -i /opt/nl.deb");
    const { stdout, stderr } = await guest.run(
      "ada",
      `printf 'a,b\\n1,2\\n' >data.csv; nl run --type data_analysis --payload data.csv >&2
      nl up --upgrade
      unit=$(basename ~/.config/systemd/user/nl-*.service)
      readlink /proc/$(systemctl --user show -p MainPID --value $unit)/exe
      nl run -m 48Mi -- tail /dev/zero || true
      nl doctor | grep '✓ limits' >&2`,
    );

    expect(stderr).toContain("✓ upgraded n1");
    expect(stdout).toBe("/usr/lib/nl/nl\n");
    expect(stderr).toContain("exceeded its memory limit of 48 MiB");
    expect(await guest.run("ada", "pgrep -fx 'sleep 9999'")).toEqual(before);
  });

  test("systemd restarts a crashed agent, and agrees with down and up", async () => {
    const state = "systemctl --user is-active $unit || true";
    const mainPid = "$(systemctl --user show -p MainPID --value $unit)";

    const { stdout, stderr } = await guest.run(
      "ada",
      `unit=$(basename ~/.config/systemd/user/nl-*.service)
      crashed=${mainPid}; kill -KILL $crashed
      until test ${mainPid} != $crashed -a ${mainPid} != 0; do sleep 1; done
      nl up; nl down; ${state}; nl up; ${state}`,
    );

    expect(stdout).toBe("inactive\nactive\n");
    expect(stderr).toMatch(/stopping \d running jobs?: \w{12}/);
  });

  test("a reboot interrupts twenty jobs after their grace periods, and all run again", async () => {
    const kinds = [SLEEPING, trapping(0, 0), trapping(1, 1), trapping(12, 7)];
    const submits = ["--here --on-lost rerun", "-m 32Mi"].flatMap((flag) =>
      kinds.map((command, kind) => ({ flag, command, count: kind < 2 ? 3 : 2 })),
    );
    const lines = submits.flatMap(({ flag, command, count }) =>
      Array<string>(count).fill(
        `nl submit --name twenty --cpu 0.08 --grace 40s ${flag} -- ${command}`,
      ),
    );
    await guest.run("ada", [...lines, untilSleeping(20)].join("\n"));

    await guest.reboot();
    // As root: a login of the user would start their manager.
    await guest.until("root", "grep -f /proc/sys/kernel/random/boot_id /home/ada/ticks");
    await guest.run("ada", "nl status; nl schedule history tick");

    const jobs = await finished("ada", "twenty");
    const first = jobs.map(({ attempts }) => attempts[0]);
    expect(jobs.map(({ state }) => state)).toEqual(Array(20).fill("completed"));
    for (const attempt of first) expect(attempt).toMatchObject(INTERRUPTED);
    expect(first.map((attempt) => attempt?.exitCode).reverse()).toEqual(
      submits.flatMap(({ command, count }) =>
        Array(count).fill([143, 0, 1, 7][kinds.indexOf(command)]),
      ),
    );
  });

  test("--no-at-boot removes the units and lingering", async () => {
    const { stdout } = await guest.run(
      "ada",
      `nl schedule rm tick >&2; nl up --no-at-boot; nl run -- echo still up; nl down
      find ~/.config/systemd -name 'nl*'; loginctl show-user ada -p Linger`,
    );

    expect(stdout).toBe("still up\nLinger=no\n");
  });

  test("without --at-boot, a logout interrupts a job after its grace period", async () => {
    await guest.run(
      "ada",
      `nl up; nl submit --name logout -- ${trapping(2, 0)}; ${untilSleeping(1)}`,
    );

    await guest.until("root", "test -z $(pgrep -u ada | head -1)");
    await guest.run("root", "loginctl enable-linger ada");
    await guest.run(
      "ada",
      `nl service install --dir ~/.local/share/nl/dev/n1
      systemctl --user daemon-reload; systemctl --user enable --now nl`,
    );

    expect(await finished("ada", "logout")).toMatchObject([
      { state: "completed", attempts: [{ ...INTERRUPTED, exitCode: 0 }, { exitCode: 0 }] },
    ]);
  });

  test("a node under nl service install keeps its owner's account", async () => {
    const { stdout } = await guest.run(
      "ada",
      "nl run --here -- whoami; systemctl --user disable --now nl; nl down",
    );

    expect(stdout).toBe("ada\n");
  });
});

test("root's cluster starts from a system unit, and from cron that of a user who may not linger", async () => {
  await guest.run("root", "systemctl mask --now polkit");
  const submit = `nl submit --name other -- ${trapping(2, 0)}`;
  await guest.run("root", `${UP} --at-boot --port-base 7271; ${submit}; ${untilSleeping(1)}`);
  const { stderr } = await guest.run("bob", `${UP} --at-boot --port-base 7371; crontab -l`);

  await guest.reboot();

  expect(stderr).toContain("sudo loginctl enable-linger bob");
  expect(await finished("root", "other")).toMatchObject([
    { state: "completed", attempts: [{ ...INTERRUPTED, exitCode: 0 }, { exitCode: 0 }] },
  ]);
  await guest.until("root", "grep 'Cluster is up' /home/bob/.local/share/nl/dev/at-boot.log");
});

test("uninstalling leaves no process, unit, crontab line or account", async () => {
  for (const user of ["root", "bob"]) await guest.run(user, "nl up --no-at-boot; nl down");

  await guest.run("root", "dpkg --purge nl");

  const { stdout } = await guest.run(
    "root",
    `pgrep -ax nl || true; getent passwd nl || true; crontab -l -u bob
    find /etc/systemd /lib/systemd /usr/local/bin -name 'nl*'`,
  );
  expect(stdout).toBe("");
});
