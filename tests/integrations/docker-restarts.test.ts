import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { servingHostPid } from "../../engine/task-host/server/task-host-file.ts";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { argvOf, processesNaming } from "../cluster/harness/processes.ts";
import { program } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { PrivateDocker } from "../support/private-docker.ts";
import { isMissing } from "../support/requirements.ts";

setDefaultTimeout(300_000);

/** What `nl run` prints and returns when the Docker daemon restarts, or the task host dies. */

const LIVE_RESTORE = { "live-restore": true };
const LOSS = "the command exited with 0, but its output may be incomplete";
/** `step NAME` reports that the script has got there, and waits for the test. */
const PRELUDE = `step() { touch /out/at-$1; until [ -e /out/go-$1 ]; do sleep 0.05; done; }
  echo ran >>/out/runs`;
/** Lets the daemon pass on what was printed. */
const SETTLE = "sleep 1";

const rows = (count: number): string =>
  Array.from({ length: count }, (_, index) => `${index + 1}\n`).join("");

/** Prints 1,000 rows at a time. */
const printRows = (thousands: number, pause: string): string =>
  `for i in $(seq 0 ${thousands - 1}); do seq $((i*1000+1)) $((i*1000+1000)); ${pause}; done`;

let lab: Lab;
let daemon: PrivateDocker;
let jobCount = 0;

function startNl(words: readonly string[]) {
  const env = { ...lab.env, DOCKER_HOST: daemon.address, NL_DATA_DIR: lab.path("cluster") };
  const options = { env, cwd: lab.directory, stdin: "pipe", stderr: "pipe" } as const;
  return Bun.spawn([...program(...words)], options);
}

function startJob(script: string, ...flags: readonly string[]) {
  const out = lab.path(`out-${++jobCount}`);
  mkdirSync(out);
  chmodSync(out, 0o777);
  const job = ["--image", "alpine", "-v", `${out}:/out`, ...flags];
  const child = startNl(["run", ...job, "--", "sh", "-c", `${PRELUDE}\n${script}`, out]);
  const chunks: Uint8Array[] = [];
  const printed = (): string => Buffer.concat(chunks).toString("latin1");
  const reading = child.stdout.pipeTo(
    new WritableStream({ write: (one) => void chunks.push(one) }),
  );
  const errors = child.stderr.text();
  return {
    out,
    stdin: child.stdin,
    printed,
    reached: (name: string) => until(`step ${name}`, () => existsSync(join(out, `at-${name}`))),
    release: (name: string) => writeFileSync(join(out, `go-${name}`), ""),
    /** The script's `$0` identifies its shell. */
    hasExited: () =>
      until("the command has exited", () =>
        processesNaming(out).every((pid) => argvOf(pid)[0] !== "sh"),
      ),
    async end() {
      const [code, stderr] = await Promise.all([child.exited, errors, reading]);
      const runs = readFileSync(join(out, "runs"), "utf8").split("\n").length - 1;
      return { code, stdout: printed(), stderr, runs };
    },
  };
}

async function restart(settings: object, meanwhile?: () => Promise<unknown>): Promise<void> {
  await daemon.stop();
  await meanwhile?.();
  await daemon.start(settings);
}

function nodeProcesses(): { readonly host: number; readonly agent: number } {
  const [lock = ""] = new Bun.Glob("**/task-host.lock").scanSync(lab.path("cluster"));
  const pid = servingHostPid(join(lab.path("cluster"), lock, ".."));
  const agent = processesNaming(lab.path("cluster")).find((one) => argvOf(one).includes("agent"));
  if (pid === null || agent === undefined) throw new Error("the node is not running");
  return { host: pid, agent };
}

describe.skipIf(isMissing("root", "ip", "docker"))("a Docker job", () => {
  beforeAll(async () => {
    lab = new Lab();
    daemon = await PrivateDocker.create(lab.path("docker"), lab.env);
    await daemon.start(LIVE_RESTORE);
    await daemon.addTestImage();
    const { portBase } = await LocalCluster.allocate(lab, "cluster");
    const up = startNl(["up", "--nodes", "1", "--port-base", `${portBase}`]);
    if ((await up.exited) !== 0) throw new Error(await up.stderr.text());
  });
  afterAll(async () => {
    await startNl(["down", "--yes"]).exited;
    await daemon.close();
    await lab.close();
  });

  describe("through a restart with live-restore", () => {
    test("keeps the exit code and the output that it produces meanwhile", async () => {
      const script = (code: number): string =>
        `echo before; ${SETTLE}; step stop; seq 20; printf last; printf error >&2; exit ${code}`;
      const jobs = [startJob(script(0), "--retries", "1"), startJob(script(3))];
      for (const job of jobs) await job.reached("stop");

      await restart(LIVE_RESTORE, async () => {
        for (const job of jobs) job.release("stop");
        for (const job of jobs) await job.hasExited();
      });

      const [zero, three] = await Promise.all(jobs.map((job) => job.end()));
      const stdout = `before\n${rows(20)}last`;
      expect(zero).toMatchObject({ code: 0, runs: 1, stdout });
      expect(three).toMatchObject({ code: 3, runs: 1, stdout });
      expect(zero?.stderr).toContain("error");
    });

    test("has exact output if it was quiet, also in the middle of a line", async () => {
      const binary = "head -c 300000 /dev/urandom | tee -a /out/bytes";
      const job = startJob(
        `seq 100000; printf 'half '; ${SETTLE}; step stop; echo line; ${binary}`,
      );
      await job.reached("stop");
      await until("the output has arrived", () => job.printed().endsWith("half "));

      await restart(LIVE_RESTORE, async () => job.release("stop"));

      const { code, stdout } = await job.end();
      expect(code).toBe(0);
      const bytes = readFileSync(join(job.out, "bytes"), "latin1");
      expect(stdout === `${rows(100_000)}half line\n${bytes}`).toBe(true);
    });

    test("has exact output or fails once, if it was printing", async () => {
      const paces = [
        [100, "sleep 0.01"],
        [50, "sleep 0.05"],
        [15, "sleep 0.3"],
      ] as const;
      const started = paces.map(([count, pause]) => ({
        job: startJob(`step start; ${printRows(count, pause)}`, "--retries", "1"),
        expected: rows(1000 * count),
      }));
      const jobs = started.map(({ job }) => job);
      await Promise.all(jobs.map((job) => job.reached("start")));
      for (const job of jobs) job.release("start");
      await until("rows arrive", () => jobs.every((job) => job.printed().length > 10_000));

      await restart(LIVE_RESTORE);

      for (const { job, expected } of started) {
        const { code, stdout, stderr, runs } = await job.end();
        expect(runs).toBe(1);
        if (code === 0) expect(stdout === expected).toBe(true);
        else expect(stderr).toContain(LOSS);
      }
    });

    test("is lost if its input was still open, and completes if all had arrived", async () => {
      const open = startJob("step stop; wc -l", "-i");
      const whole = startJob(`lines=$(wc -l); echo read; step stop; echo $lines`, "-i");
      for (const job of [open, whole]) await job.stdin.write(rows(3));
      await Promise.all([open.stdin.flush(), whole.stdin.end()]);
      for (const job of [open, whole]) await job.reached("stop");
      await until("the output arrives", () => whole.printed() !== "");
      // The input has arrived only once the daemon has answered the task host again. This takes several answers.
      await startJob("true").end();

      await restart(LIVE_RESTORE);
      for (const job of [open, whole]) job.release("stop");

      const cut = await open.end();
      expect(cut.code).not.toBe(0);
      expect(cut.stderr).toContain("its input was interrupted when Docker restarted");
      expect(await whole.end()).toMatchObject({ code: 0, stdout: "read\n3\n" });
    });
  });

  describe("through the death of the task host", () => {
    test("has exact output", async () => {
      const job = startJob(printRows(150, "sleep 0.03"));
      await until("rows arrive", () => job.printed().length > 200_000);

      process.kill(nodeProcesses().host, "SIGKILL");

      const { code, stdout } = await job.end();
      expect(code).toBe(0);
      expect(stdout === rows(150_000)).toBe(true);
    });

    test("fails without a retry if Docker's log has lost what it printed meanwhile", async () => {
      const script = "step kill; yes $(printf %0999d 0) | head -n 70000; step printed";
      const job = startJob(script, "--retries", "1");
      await job.reached("kill");
      const { host, agent } = nodeProcesses();

      // The agent would start the next host at once.
      process.kill(agent, "SIGSTOP");
      process.kill(host, "SIGKILL");
      job.release("kill");
      await job.reached("printed").finally(() => process.kill(agent, "SIGCONT"));
      job.release("printed");

      const { code, stderr, runs } = await job.end();
      expect({ code, runs }).toEqual({ code: 1, runs: 1 });
      expect(stderr).toContain(LOSS);
    });
  });

  test("that a daemon without live-restore stops is lost, whatever the next one has", async () => {
    await restart({});
    const job = startJob("trap 'exit 0' TERM; step stop; echo done", "--on-lost", "rerun");
    await job.reached("stop");

    await restart(LIVE_RESTORE, async () => job.release("stop"));

    expect(await job.end()).toMatchObject({ code: 0, stdout: "done\n", runs: 2 });
  });
});
