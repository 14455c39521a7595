import { afterAll, describe, expect, test } from "bun:test";
import type { Socket } from "bun";
import type {
  OutputStream,
  TaskDriver,
  TaskLaunch,
} from "../../engine/task-host/drivers/task-driver.ts";
import { waitsForBackground } from "./driver-background.ts";
import { runsPrograms } from "./driver-exec.ts";
import { DriverLab, firstOutput } from "./driver-lab.ts";
import {
  givesArtifacts,
  honorsTheCommand,
  namesEverything,
  providesEnvironment,
  reportsFullTmp,
} from "./driver-sandbox.ts";
import { ESCAPE_SCRIPT } from "./escapes.ts";
import { commandLines } from "./process-list.ts";

export type DriverTraits = {
  /** Tasks cannot see or change the machine they run on. */
  readonly isSandbox: boolean;
  /** Tasks see the machine, but cannot write to it or use its network. */
  readonly isConfined?: boolean;
  readonly limitsMemory: boolean;
  /** Tasks outlive their host, so another host can adopt them. */
  readonly isAdoptable: boolean;
  /**
   * Which sandbox options it supports: `command` is entrypoint, workdir and input; `all` adds
   * directories, files and names.
   */
  readonly obeys: "nothing" | "command" | "all";
  /** nl builds the whole sandbox, without an image. */
  readonly isImageless: boolean;
  /** It can reach a task's /tmp from outside. */
  readonly reportsTmp?: boolean;
  /** Runs every command as an element of this array. */
  readonly array?: string;
};

const sh = (script: string): readonly string[] => ["sh", "-c", script];

/** For a script that leaves processes behind. */
const NO_WAIT = { killGraceMillis: 0 };

/** A unique sleep duration, which identifies our processes by their command line. */
let sleepCount = 0;
const uniqueSleep = (): string => {
  sleepCount += 1;
  return `${1000 + sleepCount}.${process.pid}`;
};

/** What every driver promises (`engine/task-host/drivers/task-driver.ts`). */
export function taskDriverContract(
  name: string,
  create: (directory: string) => TaskDriver,
  traits: DriverTraits,
): void {
  describe(`the ${name} driver`, () => {
    const lab = new DriverLab(create, traits.array);
    afterAll(async () => {
      await lab.driver.close?.();
      lab.remove();
    });

    runsCommands(lab);
    waitsForCapacity(lab, traits);
    endsTasks(lab);
    waitsForBackground(lab);
    if (traits.limitsMemory) limitsMemory(lab);
    runsPrograms(lab, traits);
    findsNoServer(lab, traits);
    if (traits.isSandbox) isolates(lab);
    if (traits.obeys !== "nothing") honorsTheCommand(lab, traits.isConfined);
    if (traits.obeys === "all") {
      providesEnvironment(lab);
      givesArtifacts(lab);
      reportsFullTmp(lab, traits.reportsTmp);
    }
    if (traits.isImageless) namesEverything(lab);
    if (traits.isAdoptable) isAdopted(lab, create);
  });
}

function runsCommands(lab: DriverLab): void {
  test("is usable on this machine", async () => {
    let probe = await lab.driver.probe();
    // A timeout says nothing about the driver, so a task host also probes again.
    while (probe.hasTimedOut) probe = await lab.driver.probe();
    const { status, runsUnnamed, isImpaired = false } = probe;

    expect(status).toMatchObject({ name: lab.driver.name, usable: true });
    expect({ runsUnnamed, isImpaired }).toEqual({ runsUnnamed: true, isImpaired: false });
  });

  test("runs a command and delivers its output", async () => {
    const { exit, stdout, stderr } = await lab.run(["echo", "hello"]);

    expect({ stdout, stderr }).toEqual({ stdout: "hello\n", stderr: "" });
    expect(exit).toMatchObject({ exitCode: 0, signal: "", oomKilled: false, lostDetail: "" });
  });

  test("passes arguments as they are", async () => {
    const words = ["a b", "", "$HOME", "'", '"', "\\", "*", "é"];

    const { stdout } = await lab.run(["printf", "[%s]", ...words]);

    expect(Buffer.from(stdout, "latin1").toString()).toBe(
      words.map((word) => `[${word}]`).join(""),
    );
  });

  test("reports the program's exit code", async () => {
    expect((await lab.run(sh("exit 7"))).exit).toMatchObject({ exitCode: 7, signal: "" });
  });

  test("exits with 127 for a missing command and 126 for a non-executable one", async () => {
    const missing = await lab.run(["no-such-command"]);
    const notExecutable = await lab.run(["/proc/self/status"]);

    expect(missing.exit.exitCode).toBe(127);
    expect(missing.stderr).toContain("no-such-command");
    expect(notExecutable.exit.exitCode).toBe(126);
  });

  test("names the signal that ended the program", async () => {
    const { exit } = await lab.run(sh("kill -KILL $$"));

    expect(exit).toMatchObject({ exitCode: 137, signal: "SIGKILL", oomKilled: false });
  });

  test("keeps the streams apart and bytes as they are", async () => {
    const { stdout, stderr } = await lab.run(
      sh("printf '\\377\\000\\303('; printf '\\200' >&2; echo there >/dev/stderr"),
    );

    expect(stdout).toBe("\xff\0\xc3(");
    expect(stderr).toBe("\x80there\n");
  });

  test("delivers all of 50 MB without a newline", async () => {
    let bytes = 0;
    const launch = {
      ...lab.launch(["head", "-c", "50000000", "/dev/zero"]),
      onOutput: (_stream: OutputStream, chunk: Uint8Array) => {
        bytes += chunk.length;
      },
    };
    const gate = { mayStart: () => true, signal: new AbortController().signal };

    const started = await lab.driver.start(launch, gate);
    if (started.ok) await started.value.exited;
    await lab.driver.remove(launch.attemptId);

    expect(bytes).toBe(50_000_000);
  });

  test("gives the task its own environment and nothing of the host's", async () => {
    process.env["NL_TEST_SECRET"] = "of the host";

    const env = { GREETING: "it's $5", "spring.profiles.active": "it's on" };
    const { stdout } = await lab.run(["env"], { env });

    Reflect.deleteProperty(process.env, "NL_TEST_SECRET");
    const names = stdout.split("\n").map((line) => line.split("=")[0] ?? "");
    const own = ["NL_JOB_ID", "NL_ATTEMPT", "NL_FENCE", "PATH", "HOME"];
    const added = lab.driver.name === "landlock" ? ["TMPDIR", "GIT_CONFIG_NOSYSTEM"] : [];
    const known = [...Object.keys(env), ...own, ...added];
    const harmless = ["PWD", "OLDPWD", "HOSTNAME", "SHLVL", "_", ""];
    expect(names.filter((word) => !harmless.includes(word)).sort()).toEqual(known.sort());
    expect(stdout).toContain("GREETING=it's $5\n");
    expect(stdout).toContain("spring.profiles.active=it's on\n");
  });

  test("starts nothing if mayStart returns false at the last moment", async () => {
    const launch = lab.launch(["echo", "never"]);
    const gate = { mayStart: () => false, signal: new AbortController().signal };

    const started = await lab.driver.start(launch, gate);

    expect(started).toMatchObject({ ok: false, error: { kind: "aborted" } });
    expect(await lab.driver.adopt(launch, NOTHING_BEFORE)).toBeNull();
  });
}

export const NOTHING_BEFORE = {
  delivered: { stdout: 0, stderr: 0 },
  isOfAnotherBoot: false,
};

function waitsForCapacity(lab: DriverLab, { isAdoptable }: DriverTraits): void {
  test("a task blocks under output backpressure, and loses no output", async () => {
    // Docker drops a container's unread output two seconds after it exits.
    const [written, heldMillis] = isAdoptable ? [1_300_000, 3_000] : [300_000, 200];
    let drained: Promise<void> | undefined;
    let bytes = 0;
    const launch: TaskLaunch = {
      ...lab.launch(sh(`head -c ${written} /dev/zero`)),
      onOutput: (_stream, chunk) => {
        bytes += chunk.length;
        drained ??= Bun.sleep(heldMillis);
        return drained;
      },
    };

    const gate = { mayStart: () => true, signal: new AbortController().signal };
    const started = await lab.driver.start(launch, gate);
    const exit = started.ok ? await started.value.exited : started.error;
    await lab.driver.remove(launch.attemptId);

    expect(exit).toMatchObject({ exitCode: 0 });
    expect(bytes).toBe(written);
  });
}

function endsTasks(lab: DriverLab): void {
  test("TERM reaches a handler, whose code counts", async () => {
    const started = await lab.start(sh("sleep 60 & trap 'echo bye; exit 3' TERM; echo up; wait"));
    await firstOutput(started);

    expect(await started.task.terminate()).toBe(true);

    const { exit, stdout } = await lab.end(started);
    expect(stdout).toBe("up\nbye\n");
    expect(exit).toMatchObject({ exitCode: 3, signal: "" });
  });

  test("a signal reaches only the main process, whose exit counts as its own", async () => {
    const wait = "trap 'echo told; exit 4' USR1; sleep 60 & echo up; wait; wait; echo woken";
    const started = await lab.start(sh(`trap 'echo again' HUP; ${wait}`), NO_WAIT);
    await firstOutput(started);

    expect(await started.task.signal("HUP")).toBe(true);
    while (!started.output.stdout.join("").includes("again")) await Bun.sleep(5);
    expect(await started.task.signal("USR1")).toBe(true);

    const { exit, stdout } = await lab.end(started);
    expect(stdout).toBe("up\nagain\ntold\n");
    expect(exit).toMatchObject({ exitCode: 4, signal: "" });
  });

  test("STOP and CONT reach every process, and TERM ends a stopped task", async () => {
    const started = await lab.start(sh("(while :; do echo x; sleep 0.02; done) & wait"));
    const { task, output } = started;
    await firstOutput(started);

    const delivered = [await task.signal("STOP"), await task.signal("STOP")];
    // Earlier output may still be in transit. A running task is never silent for this long.
    let count = -1;
    for (; count !== output.stdout.length; await Bun.sleep(200)) count = output.stdout.length;
    delivered.push(await task.signal("CONT"), await task.signal("CONT"));
    while (output.stdout.length === count) await Bun.sleep(5);
    delivered.push(await task.signal("STOP"), await task.terminate());

    const { exit } = await lab.end(started);
    expect(delivered).toEqual(delivered.map(() => true));
    expect(exit).toMatchObject({ signal: "SIGTERM" });
  });

  test("a signal after the exit reports that the task ended by itself", async () => {
    const started = await lab.start(["true"]);
    await started.task.exited;

    expect(await started.task.signal("HUP")).toBe(false);
    expect(await started.task.terminate()).toBe(false);
    expect(await started.task.kill()).toBe(false);
    await lab.end(started);
  });

  test("KILL reaches processes that left the session or forked twice", async () => {
    const [first, second] = [uniqueSleep(), uniqueSleep()];
    const runaways = `setsid sleep ${first} & (setsid sleep ${second} &) ; echo up; sleep 60`;
    const started = await lab.start(sh(`trap '' TERM; ${runaways}`));
    await firstOutput(started);

    expect(await started.task.kill()).toBe(true);

    const { exit } = await lab.end(started);
    expect(exit.signal).toBe("SIGKILL");
    expect(commandLines().filter((line) => line.includes(first) || line.includes(second))).toEqual(
      [],
    );
  });

  test("nothing outlives the task", async () => {
    const sleep = uniqueSleep();

    const { exit } = await lab.run(sh(`setsid sleep ${sleep} & exit 4`), NO_WAIT);

    expect(exit.exitCode).toBe(4);
    expect(commandLines().filter((line) => line.includes(sleep))).toEqual([]);
  });
}

function limitsMemory(lab: DriverLab): void {
  test("kills a task that exceeds its memory limit, and reports it", async () => {
    const resources = { cpuMillis: 1000, memoryBytes: 32 * 1024 * 1024, pids: 32 };
    const script = "x=$(head -c 200000000 /dev/zero | tr '\\0' x); echo $" + "{#x}";

    const { exit } = await lab.run(sh(script), { resources });

    expect(exit).toMatchObject({ oomKilled: true, signal: "SIGKILL" });
  });

  test("a fork bomb stops at the limit of processes", async () => {
    const resources = { cpuMillis: 1000, memoryBytes: 64 * 1024 * 1024, pids: 20 };
    const script = "i=0; while [ $i -lt 100 ]; do sleep 60 & i=$((i+1)); done; wait; echo all";

    const { stdout, stderr } = await lab.run(sh(script), { resources, ...NO_WAIT });

    expect(stdout).toBe("");
    expect(stderr.toLowerCase()).toContain("fork");
  });

  test("reports that a failed task hit the limit of processes", async () => {
    const resources = { cpuMillis: 1000, memoryBytes: 64 * 1024 * 1024, pids: 20 };
    // The task outlives the rejection, as a container's counter is deleted at its exit.
    const started = await lab.start(["sleep", "60"], { resources });
    await lab.open(started, sh("exec >/dev/null 2>&1; while :; do sleep 2 & done"));
    await started.task.kill();

    expect((await lab.end(started)).exit.hasHitPids).toBe(true);
  });
}

function isolates(lab: DriverLab): void {
  test("runs as nobody, without capabilities and unable to gain any", async () => {
    const { stdout } = await lab.run(sh("id -u; id -g; cat /proc/self/status"));

    expect(stdout).toStartWith("65534\n65534\n");
    expect(stdout).toMatch(/^CapEff:\s0000000000000000$/m);
    expect(stdout).toMatch(/^CapBnd:\s0000000000000000$/m);
    expect(stdout).toMatch(/^NoNewPrivs:\s1$/m);
  });

  test("a job's variables affect no program that sets up its sandbox", async () => {
    const env = { LD_PRELOAD: "/no/such/library.so" };

    const { stdout, stderr } = await lab.run(sh('echo "$LD_PRELOAD"'), { env });

    expect(stdout).toBe("/no/such/library.so\n");
    // The loader warns once per program, and only the innermost step should see the variable.
    expect(stderr.split("cannot be preloaded").length - 1).toBeLessThanOrEqual(2);
  });

  test("a task cannot reach out of its sandbox", async () => {
    const { stdout } = await lab.run(sh(ESCAPE_SCRIPT));

    expect(stdout).toBe("tried\n");
  });

  test("a task has no network but its own loopback, and a /tmp to write to", async () => {
    const { stdout } = await lab.run(
      sh("echo kept >/tmp/file; cat /tmp/file; tail -n +3 /proc/net/dev"),
    );

    expect(stdout).toMatch(/^kept\n\s*lo:[^\n]*\n$/);
  });
}

/**
 * Connects to our own listener, so that a leaking sandbox never reaches another machine. Busybox
 * has `nc`; the host may have only bash.
 */
const connect = (port: number) =>
  `command -v nc >/dev/null && exec nc -w 1 127.0.0.1 ${port} </dev/null
  exec bash -c 'exec 3<>/dev/tcp/127.0.0.1/${port}'`;

function findsNoServer(lab: DriverLab, { isSandbox, isConfined }: DriverTraits): void {
  const isOffline = isSandbox || isConfined;
  test(`a task ${isOffline ? "does not reach" : "reaches"} a server of this machine`, async () => {
    const socket = { data: () => undefined, open: (one: Socket) => void one.end() };
    const server = Bun.listen({ hostname: "127.0.0.1", port: 0, socket });

    const { exit } = await lab.run(sh(connect(server.port)));

    server.stop();
    expect(exit.exitCode).toBe(isOffline ? 1 : 0);
  });
}

function isAdopted(lab: DriverLab, create: (directory: string) => TaskDriver): void {
  test("another driver of the same host adopts a task and its output", async () => {
    const started = await lab.start(sh("echo one; echo two >&2; sleep 1; echo three; exit 5"));
    await firstOutput(started);
    while (started.output.stderr.length === 0) await Bun.sleep(5);
    const later: string[] = [];
    const onOutput = (stream: OutputStream, bytes: Uint8Array) =>
      void later.push(`${stream}:${Buffer.from(bytes)}`);

    const adopted = await create(lab.directory).adopt(
      { ...started.launch, onOutput },
      {
        delivered: { stdout: 4, stderr: 4 },
        isOfAnotherBoot: false,
      },
    );
    const exit = await adopted?.exited;

    expect(later.join("")).toBe("stdout:three\n");
    expect(exit).toMatchObject({ exitCode: 5, outputLoss: "" });
    await lab.end(started);
  });

  test("sweeps what is not in the journal, and leaves the rest", async () => {
    const [known, unknown] = [await lab.start(["sleep", "60"]), await lab.start(["sleep", "60"])];

    await lab.driver.sweep((attemptId) => attemptId === known.launch.attemptId);

    const { lostDetail } = (await lab.end(unknown)).exit;
    expect(lostDetail === "" ? "ended" : "removed").toBeString();
    expect(await known.task.kill()).toBe(true);
    await lab.end(known);
  });

  test("rejects a second start of the same attempt", async () => {
    const first = await lab.start(["sleep", "60"]);
    const gate = { mayStart: () => true, signal: new AbortController().signal };

    const second = await lab.driver.start(first.launch, gate);

    expect(second).toMatchObject({ ok: false, error: { kind: "not-started" } });
    await first.task.kill();
    await lab.end(first);
  });
}
