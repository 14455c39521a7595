import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { shellQuote } from "../../engine/lib/text/shell-word.ts";
import type { DriverStatus } from "../../engine/platform/task-host.ts";
import { plainSandbox } from "../../engine/task-host/drivers/process/plain.ts";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import { isMissing } from "../support/requirements.ts";
import { ALLOWED_BY_PROBE, buildCallProbe, CALL_PROBE_TITLE } from "./call-probe.ts";
import { DriverLab, type Ran } from "./driver-lab.ts";
import { ESCAPE_SCRIPT, FORBIDDEN_CALLS_PROGRAM } from "./escapes.ts";
import { expectKnownLoad, KNOWN_LOAD } from "./known-load.ts";
import { commandLines } from "./process-list.ts";
import { SANDBOX_VIEW, SANDBOXES } from "./sandboxes.ts";
import { ownWorkContract, warmSandboxContract } from "./warm-sandbox.ts";

/** Tests the process drivers without root, so without cgroups or user switching. */

const USER = "12345";
const MEMFD_SETTING = "/proc/sys/vm/memfd_noexec";
/** The mounts and that setting belong to the new namespaces. */
const after = (setup: string): readonly string[] => [
  ...["unshare", "--pid", "--fork", "--mount-proc", "sh", "-ec", `${setup}; "$@"`, "sh"],
];

describe.skipIf(isMissing("root"))("the plain driver for an ordinary user", () =>
  runsTasks("plain"),
);

for (const [sandbox] of SANDBOXES) {
  describe.skipIf(isMissing("root", sandbox))("for an ordinary user", () => {
    describe.each([sandbox, `${sandbox} warm`])("%s", (name) => {
      runsTasks(name);
      isolates(name);
    });
    describe.skipIf(isMissing("perl"))(`a warm sandbox of ${sandbox}`, () => reuses(sandbox));
  });
}

describe.skipIf(isMissing("root", "unshare", "perl"))("the backlog of an ordinary user", () => {
  test("can write to the output of process 1 by default", async () => {
    const { results } = await asUser("unshare auto", ["true", "echo kept >/proc/1/fd/1"]);

    expect(results[1]?.stdout).toBe("kept\n");
  });

  describe("with sandbox-reuse on", () => {
    warmSandboxContract(async (scripts) =>
      (await asUser("unshare on", ["true", ...scripts])).results.slice(1),
    );
  });
});

describe.skipIf(isMissing("root", "unshare"))("the launcher of an ordinary user", () => {
  const TAMPER = ["echo x >>/proc/1/exe || echo kept; chmod 0 /proc/1/exe", "echo next"];

  test("is not changed for the next job through /proc/1/exe", async () => {
    const { results } = await asUser("unshare", TAMPER);

    expect(results.map(({ stdout }) => stdout)).toEqual(["kept\n", "next\n"]);
  });

  test.if(existsSync(MEMFD_SETTING))(
    "runs where memory, /dev/shm and TMPDIR allow no programs",
    async () => {
      const setup = `echo 2 >${MEMFD_SETTING}
      for path in /dev/shm "$TMPDIR"; do mount -t tmpfs -o noexec none "$path"; done`;

      const { results } = await asUser("unshare", TAMPER, after(setup));

      expect(results.map(({ stdout }) => stdout)).toEqual(["kept\n", "next\n"]);
    },
  );

  test.skipIf(!existsSync(MEMFD_SETTING) || isMissing("bubblewrap")).each(["unshare", "bwrap"])(
    "runs where no writable directory allows programs, without %s",
    async (missing) => {
      const setup = `echo 2 >${MEMFD_SETTING}
      mount --bind /dev/null "$(command -v ${missing})"
      for path in /dev/shm /var/tmp "$TMPDIR"; do mount -t tmpfs -o noexec none "$path"; done`;

      const { results } = await asUser("unshare", TAMPER, after(setup));

      expect(results.map(({ stdout }) => stdout)).toEqual(["kept\n", "next\n"]);
    },
  );

  test.skipIf(isMissing("strace"))("isolates where pivot_root is impossible", async () => {
    const failing = [
      "strace",
      "-fqqo/dev/null",
      "-etrace=pivot_root",
      "-einject=pivot_root:error=EINVAL",
    ];

    const { results, execResult } = await asUser(
      "unshare",
      [ESCAPE_SCRIPT, "ls /../../home"],
      failing,
    );

    expect(results).toMatchObject([{ stdout: "tried\n" }, { exit: { exitCode: 2 } }]);
    expect(execResult.stdout).toBe("mine\n65534\n");
  });

  test.skipIf(isMissing("perl"))("isolates on a kernel without filters, and says so", async () => {
    const prctl = process.arch === "arm64" ? 167 : 157;
    // This filter answers PR_SET_SECCOMP with EINVAL, as such a kernel does.
    const script = `$filter = pack "(SCCL)*", 0x20,0,0,0, 0x15,0,3,${prctl}, 0x20,0,0,16,
        0x15,0,1,22, 6,0,0,0x50016, 6,0,0,0x7fff0000;
      $program = pack "Sx6P", 6, $filter;
      syscall(${prctl}, 22, 2, $program) == 0 or die $!; exec @ARGV`;
    const job = "test ! -e /home && grep NoNewPrivs /proc/self/status";

    const { status, results } = await asUser("unshare warm", [job], ["perl", "-e", script]);

    expect(status.detail).toContain("no system call filter");
    expect(results[0]?.stdout).toBe("NoNewPrivs:\t1\n");
  });

  test("restricts the mounts inside a volume, and keeps their own restrictions", async () => {
    const setup = `export VOLUME=$PWD/volume; mkdir -p "volume/a b"
      mount -t tmpfs -o noexec,noatime none "volume/a b"`;

    const { results } = await asUser("unshare", ["grep /volume/ /proc/mounts"], after(setup));

    expect(results[0]?.stdout).toContain(" ro,nosuid,nodev,noexec,noatime");
  });

  test.skipIf(isMissing("bubblewrap"))("builds the same sandbox as bubblewrap", async () => {
    const view = async (name: string) => (await asUser(name, [SANDBOX_VIEW])).results[0]?.stdout;

    const own = await view("unshare");

    expect(own).toContain("/proc/1/mem ro");
    expect(own).toBe(await view("bubblewrap"));
  });
});

function runsTasks(name: string): void {
  test("runs commands, keeps streams apart and reports exit codes", async () => {
    const { status, results, execResult } = await asUser(name, [
      "echo out; echo err >&2; exit 7",
      "exec no-such-command",
      "kill -9 $$",
    ]);

    expect(status.usable).toBe(true);
    expect(results[0]).toMatchObject({ stdout: "out\n", stderr: "err\n", exit: { exitCode: 7 } });
    expect(results[1]?.exit.exitCode).toBe(127);
    expect(results[2]?.exit.signal).toBe("SIGKILL");
    const user = name === "plain" ? USER : "65534";
    expect(execResult).toEqual({ code: 7, stdout: `mine\n${user}\n`, stderr: "" });
  });

  test("leaves nothing behind", async () => {
    const sleep = `3000.${process.pid}`;

    await asUser(name, [`exec >&- 2>&-; setsid sleep ${sleep} & (setsid sleep ${sleep} &)`]);

    expect(commandLines().filter((line) => line.includes(sleep))).toEqual([]);
  });

  test("waits for a background process that holds the output", async () => {
    const { results } = await asUser(name, ["(sleep 0.3; echo late) & exit 3"]);

    expect(results[0]).toMatchObject({ stdout: "late\n", exit: { exitCode: 3 } });
  });

  test("reports which limits are not enforced", async () => {
    const { status } = await asUser(name, []);

    expect(status.limits).not.toContain("memory");
    expect(status.detail).toContain("limits not enforced: memory, cpu");
  });

  test("measures within 20 percent without a cgroup", async () => {
    const [empty, ...results] = (await asUser(name, [":", KNOWN_LOAD])).results;

    expect(results.map(({ exit }) => exit.throttledMillis)).toEqual([null]);
    for (const ran of results) expectKnownLoad(ran, empty?.exit.cpuTimeMillis ?? 0);
  });
}

function isolates(name: string): void {
  test("isolates as root's does", async () => {
    const { results } = await asUser(name, [
      "id -u; grep CapEff /proc/self/status",
      "echo x >/tmp/file && cat /tmp/file",
      "(echo x >/x || cat /etc/shadow || ls /home || ls /root) 2>/dev/null",
      "cp /bin/true /tmp/t && /tmp/t && getent hosts localhost && id -un",
      "test $(tail -n +3 /proc/net/dev | wc -l) = 1 && grep -q lo: /proc/net/dev",
    ]);

    expect(results[0]?.stdout).toBe("65534\nCapEff:\t0000000000000000\n");
    expect(results[1]?.stdout).toBe("x\n");
    expect(results[2]?.exit.exitCode).not.toBe(0);
    expect(results[3]?.stdout).toMatch(/localhost.*\nnobody\n$/);
    expect(results[4]?.exit.exitCode).toBe(0);
  });

  test.skipIf(isMissing("gcc"))(CALL_PROBE_TITLE, async () => {
    // The compiler may be outside the sandbox's view, and a static program exceeds an argument.
    const program = readFileSync(buildCallProbe(directory, "-pie"), "base64");
    const script = `echo ${program} | base64 -d >probe; chmod +x probe; ./probe`;

    const { results } = await asUser(name, [script]);

    expect(results[0]?.stdout).toBe(ALLOWED_BY_PROBE);
  });

  test("allows no escape", async () => {
    const calls = process.arch === "x64" ? [`perl -e ${shellQuote(FORBIDDEN_CALLS_PROGRAM)}`] : [];

    const { results } = await asUser(name, [ESCAPE_SCRIPT, ...calls]);

    expect(new Set(results.map(({ stdout }) => stdout))).toEqual(new Set(["tried\n"]));
  });

  test("stops a fork bomb at the limit of processes", async () => {
    const bomb =
      "i=0; while [ $i -lt 100 ]; do sleep 2 >&- 2>&- & i=$((i+1)); done; wait; echo all";

    const { results } = await asUser(name, [bomb]);

    expect(results[0]?.stdout).toBe("");
    expect(results[0]?.stderr.toLowerCase()).toContain("fork");
  });
}

function reuses(sandbox: string): void {
  warmSandboxContract(async (scripts) => (await asUser(`${sandbox} warm`, scripts)).results);
  ownWorkContract(async (scripts) => (await asUser(`${sandbox} warm-work`, scripts)).results);

  test.if(existsSync(MEMFD_SETTING))("needs neither Perl nor programs in memory", async () => {
    const setup = `echo 2 >${MEMFD_SETTING}; mount --bind /dev/null "$(command -v perl)"`;

    const { results } = await asUser(
      `${sandbox} warm`,
      ["cat /proc/1/comm", "exit 7"],
      after(setup),
    );

    expect(results).toMatchObject([{ stdout: "nl-starter\n" }, { exit: { exitCode: 7 } }]);
  });
}

test.skipIf(isMissing("root"))(
  "a plain task started by root runs as nobody, and leaves no directory",
  async () => {
    const lab = new DriverLab(
      (hostDirectory) =>
        new ProcessDriver({ sandbox: plainSandbox(), cgroups: null, hostDirectory }),
    );

    const { stdout } = await lab.run(["sh", "-c", "id -u; echo kept >file; cat file; pwd"]);

    lab.remove();
    const [user, written, home = ""] = stdout.split("\n");
    expect([user, written]).toEqual(["65534", "kept"]);
    expect(existsSync(home)).toBe(false);
  },
);

type UserRunReport = {
  readonly status: DriverStatus;
  readonly results: readonly Ran[];
  readonly execResult: Awaited<ReturnType<DriverLab["open"]>>;
};

let directory = "";

/** The program and its runtime, where an ordinary user may read them. */
beforeAll(async () => {
  if (isMissing("root")) return;
  directory = mkdtempSync(join(tmpdir(), "nl-user-"));
  mkdirSync(join(directory, "tmp"));
  chmodSync(directory, 0o755);
  chmodSync(join(directory, "tmp"), 0o1777);
  copyFileSync(process.execPath, join(directory, "bun"));
  chmodSync(join(directory, "bun"), 0o755);
  const entrypoints = [join(import.meta.dir, "task-host-user.ts")];
  const { outputs } = await Bun.build({ entrypoints, target: "bun" });
  await Bun.write(join(directory, "program.js"), outputs[0] ?? "");
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));

async function asUser(
  sandbox: string,
  scripts: readonly string[],
  wrapper: readonly string[] = [],
): Promise<UserRunReport> {
  const become = ["setpriv", `--reuid=${USER}`, `--regid=${USER}`, "--clear-groups"];
  const program = [join(directory, "bun"), "--no-env-file", join(directory, "program.js")];
  const child = Bun.spawn([...wrapper, ...become, ...program, sandbox, "20", ...scripts], {
    cwd: directory,
    env: { PATH: "/usr/bin:/bin", HOME: directory, TMPDIR: join(directory, "tmp") },
    stderr: "inherit",
  });
  return JSON.parse(await child.stdout.text()) as UserRunReport;
}
