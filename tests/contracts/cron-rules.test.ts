import { afterAll, describe, expect, test } from "bun:test";
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import type { JobSpec } from "../../engine/model/job-spec.ts";
import { HIDDEN_NAME, splitNames } from "../../engine/model/notes/private-names.ts";
import { Cgroups } from "../../engine/task-host/drivers/process/cgroups.ts";
import { plainSandbox } from "../../engine/task-host/drivers/process/plain.ts";
import { ProcessDriver } from "../../engine/task-host/drivers/process/process-driver.ts";
import { readProcess, sendSignal } from "../../engine/task-host/drivers/process/process-table.ts";
import { isRoot, type Sandbox } from "../../engine/task-host/drivers/process/sandbox.ts";
import { unshareSandbox } from "../../engine/task-host/drivers/process/unshare.ts";
import { mailOutput } from "../../engine/task-host/mail/mail-output.ts";
import { TaskOutput } from "../../engine/task-host/output/task-output.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { DriverLab, firstOutput } from "./driver-lab.ts";

const hostKey = `cron-rules-${process.pid}`;
const cgroups = Cgroups.open(hostKey);
const root = mkdtempSync(join(tmpdir(), "nl-cron-rules-"));
chmodSync(root, 0o755);
const labs: DriverLab[] = [];
const daemons: number[] = [];
afterAll(async () => {
  for (const pid of daemons) sendSignal(pid, "SIGKILL");
  for (const lab of labs) {
    await lab.driver.close?.();
    lab.remove();
  }
  await cgroups?.removeAll();
  rmSync(root, { recursive: true });
});

const { username, uid, gid } = isRoot()
  ? { username: "nobody", uid: 65_534, gid: 65_534 }
  : userInfo();
const account = { principal: "user/a", name: username, uid, gid, home: "/h", needsAdmin: false };

function labOf(sandbox: Sandbox, limits: Cgroups | null, array = ""): DriverLab {
  const create = (hostDirectory: string) =>
    new ProcessDriver({ sandbox, cgroups: limits, hostDirectory });
  labs.push(new DriverLab(create, array));
  return labs.at(-1) as DriverLab;
}

function newDirectory(): string {
  const directory = mkdtempSync(join(root, "here-"));
  chmodSync(directory, 0o777);
  return directory;
}

const sh = (script: string): readonly string[] => ["sh", "-c", script];
const isAlive = (pid: number): boolean => readProcess(pid)?.isZombie === false;

describe.each([
  ["a job", cgroups, ""],
  ["a job without cgroups", null, ""],
  ["an element", cgroups, "a"],
])("with kill_mode: process, %s", (_, limits, array) => {
  const lab = labOf(plainSandbox(), limits, array);

  test("leaves a process running that still writes, outside nl's cgroups", async () => {
    const here = newDirectory();
    const daemon = "until test -e go; do sleep 0.05; done; seq 99999 && touch done; exec sleep 90";
    const spec = { here, killMode: "process", killGraceMillis: 0 } as const;

    const { exit, stdout } = await lab.run(sh(`(${daemon}) & echo $!; exit 3`), spec, { account });
    const pid = Number(stdout);
    daemons.push(pid);
    await lab.driver.sweep(() => false);
    writeFileSync(join(here, "go"), "");

    expect(exit).toMatchObject({ exitCode: 3, killedProcesses: [] });
    await until("the process has written", () => existsSync(join(here, "done")) || !isAlive(pid));
    expect(isAlive(pid)).toBe(true);
    expect(readFileSync(`/proc/${pid}/cgroup`, "utf8")).not.toContain(hostKey);
  });

  test("still waits for a process that holds its output", async () => {
    const spec = { here: "/", killMode: "process" } as const;

    const { stdout } = await lab.run(sh("(sleep 0.5; echo late) &"), spec, { account });

    expect(stdout).toBe("late\n");
  });

  test.each(["terminate", "kill"] as const)("loses all its processes to %s", async (stop) => {
    const script = `setsid sh -c 'trap "" TERM; echo $$; exec sleep 90' & exec sleep 90`;
    const spec = { here: "/", killMode: "process", killGraceMillis: 50 } as const;
    const started = await lab.start(sh(script), spec, { account });
    await firstOutput(started);

    await started.task[stop]();

    const pid = Number((await lab.end(started)).stdout);
    expect(isAlive(pid)).toBe(false);
  });
});

describe.skipIf(isMissing("unshare", "perl")).each([
  ["a job with here", plainSandbox(), ""],
  ["an element with here", plainSandbox(), "a"],
  ["a job in a sandbox", unshareSandbox(), ""],
  ["an element in a sandbox", unshareSandbox(), "a"],
])("the processes that %s leaves", (_, sandbox, array) => {
  const lab = labOf(sandbox, cgroups, array);
  const run = (trap: string) => {
    const script = `(trap '${trap}' TERM; echo up; while :; do sleep 0.05; done) 2>&- &`;
    const spec = { killGraceMillis: 1_000, ...(!sandbox.isNamespace && { here: "/" }) };
    return lab.run(sh(script), spec, sandbox.isNamespace ? {} : { account });
  };

  test("get TERM once, and then KILL", async () => {
    const { exit, stdout } = await run("echo unlocked");

    expect(stdout).toBe("up\nunlocked\n");
    expect(exit.exitCode).toBe(0);
    expect(exit.killedProcesses).toContain("sh");
  });
});

describe.each([
  ["a job", ""],
  ["an element", "a"],
])("a daemon of %s with here", (_, array) => {
  const lab = labOf(plainSandbox(), cgroups, array);

  test.each([
    ["work", "control-group", [expect.stringMatching(/\(work\).*kill_mode: process/)]],
    ["work", "stop", []],
    ["gpg-agent", "control-group", []],
    ["ssh", "control-group", []],
  ] as const)(
    "named %s fails nothing under %s, and has the notes %j",
    async (name, killMode, all) => {
      const notes: string[] = [];
      const onNote = (note: string): void => void notes.push(note);
      const script = `ln -s /bin/sleep ${name}; setsid ./${name} 90 >/dev/null 2>&1 &
      until grep -qx ${name} /proc/$!/comm; do :; done`;
      const spec = { here: newDirectory(), killMode };

      const { exit } = await lab.run(sh(script), spec, { account, onNote });

      expect([exit.exitCode, exit.killedProcesses ?? []]).toEqual([0, []]);
      expect(notes).toEqual([...all]);
    },
  );
});

describe("mailto", () => {
  const lab = labOf(plainSandbox(), cgroups);
  const RECORD = 'cd "${0%/*}"; { id -u; printf "%s|" "$@"; } >call; cat >message';

  /** Runs a job, and mails its output with a `sendmail` that has this script. */
  async function mailed(script: string, spec: Partial<JobSpec>, limitMillis = 600_000) {
    const here = newDirectory();
    const sendmail = join(here, "sendmail");
    writeFileSync(sendmail, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    const output = new TaskOutput(join(here, "output"), { keepBytes: spec.outputKeepBytes ?? 4e6 });
    const { command = sh("echo warning >&2") } = spec;
    const onOutput = output.write.bind(output);
    const started = await lab.start(
      command,
      { here, mailto: "ann", ...spec },
      { account, onOutput },
    );
    await lab.end(started);
    const ended = { spec: started.launch.spec, account: started.task.account, output };
    const note = await mailOutput({ ...ended, wasStopped: false }, { sendmail, limitMillis });
    output.complete();
    const [call, message] = ["call", "message"]
      .map((name) => join(here, name))
      .map((path) => (existsSync(path) ? readFileSync(path, "utf8") : null));
    return { note, call, message };
  }

  test("sends the output as the job's account, with cron's subject", async () => {
    const { note, call, message } = await mailed(RECORD, { mailto: "ann, bob@example.com" });

    expect([note, call]).toEqual([
      "",
      `${uid}\n-FCronDaemon|-i|-B8BITMIME|-oem|ann|bob@example.com|`,
    ]);
    expect(message).toStartWith("From: root (Cron Daemon)\nTo: ann,bob@example.com\n");
    expect(message).toContain(
      `\nSubject: Cron <${username}@${hostname().split(".")[0]}> echo warning >&2\n`,
    );
    expect(message).toEndWith("\n\nwarning\n");
  });

  test.each([[{ command: sh("exit 1") }], [{ mailto: "" }]])(
    "sends nothing for %j",
    async (spec) => {
      expect(await mailed(RECORD, spec)).toEqual({ note: "", call: null, message: null });
    },
  );

  test("keeps the command and the variables inside their headers", async () => {
    const env = { MAILFROM: "-X/tmp/log\nBcc: eve", CONTENT_TYPE: "text/html" };
    const command = sh(`echo a\n#\nBcc: eve 2>&- #${"é".repeat(999)}`);

    const { call, message } = await mailed(RECORD, { env, command });

    const headers = message?.split("\n\n")[0]?.split("\n") ?? [];
    expect(call).not.toContain("-X");
    expect(headers).toContain("Content-Type: text/html");
    expect(headers.filter((line) => /^Bcc/.test(line) || Buffer.byteLength(line) > 998)).toEqual(
      [],
    );
  });

  test("marks output that was not kept", async () => {
    const { message } = await mailed(RECORD, { command: sh("seq 999999"), outputKeepBytes: 1024 });

    expect(message).toMatch(/\n\n1\n2\n.*\[nl: \d+ bytes were not kept\].*\n999999\n$/s);
  });

  test("reports a rejection, whose text only the readers of the output see", async () => {
    const { note } = await mailed("echo unknown user >&2; exit 67", {});

    expect(splitNames(note)).toEqual({
      detail: `the output was not mailed: sendmail exited with 67 ${HIDDEN_NAME}`,
      names: ["(unknown user)"],
    });
  });

  test("does not wait for a sendmail that hangs", async () => {
    const { note } = await mailed("exec sleep 90", { command: sh("seq 500000") }, 100);

    expect(note).toBe("the output was not mailed: sendmail had not read it after 0.1 s");
  });

  test("lets sendmail deliver in the background", async () => {
    const { note, call } = await mailed(`${RECORD}; sleep 90 >&- 2>&- & echo $! >call`, {});
    daemons.push(Number(call));

    expect([note, isAlive(Number(call))]).toEqual(["", true]);
  });
});
