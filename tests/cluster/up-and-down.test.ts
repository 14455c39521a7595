import { afterAll, describe, expect, test } from "bun:test";
import { closeSync, existsSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { newJob } from "./harness/jobs.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { isAlive, processesNaming } from "./harness/processes.ts";
import { program } from "./harness/program.ts";
import { until } from "./harness/until.ts";

/** The promises of `nl up`: a cluster, the job's own output and exit code, and a full shutdown. */

const lab = new Lab();
let other: LocalCluster;
afterAll(() => lab.close());

const cluster = await LocalCluster.allocate(lab, "dev");

describe("nl up and nl down", () => {
  test("up with a command starts the cluster and prints only the job's output", async () => {
    const up = await cluster.up("--driver", "plain", "--", "echo", "hello");

    expect(up.stdout).toBe("hello\n");
    expect(up.code).toBe(0);
    expect(up.stderr).toContain("Cluster is up.");
    expect(up.stderr).toContain("nl run -- echo hello");
    expect(cluster.nodeIds.map((id) => cluster.agentPid(id))).toHaveLength(3);
    expect(cluster.nodeIds.map((id) => cluster.taskHostPid(id))).toHaveLength(3);
    const first = await cluster.client(cluster.addresses.slice(0, 1)).getStatus();
    expect(up.stderr).toContain(`web    ${first.ok && first.value.webAddress}`);
  });

  test("ps with no unfinished jobs shows how to list the finished ones", async () => {
    const [table, ids] = await Promise.all([cluster.nl(["ps"]), cluster.nl(["ps", "-q"])]);

    expect(table.stderr).toBe("no pending or running jobs; to list finished jobs: nl ps --all\n");
    expect(ids).toMatchObject({ code: 0, stdout: "", stderr: "" });
  });

  test("a second up prints one line and starts nothing", async () => {
    const before = cluster.processes();

    const again = await cluster.up("--driver", "plain");

    expect(again.code).toBe(0);
    expect(again.stderr).toBe("Cluster is up.\n");
    expect(cluster.processes()).toEqual(before);
  });

  test("up starts a node again whose agent is still stopping", async () => {
    const id = await cluster.leader();
    const others = cluster.nodeIds.filter((one) => one !== id);
    const stopping = cluster.agentPid(id);
    // Without a successor, the leader takes a while to stop.
    for (const one of others) cluster.signal(one, "SIGSTOP");
    cluster.signal(id, "SIGTERM");

    const up = cluster.up("--driver", "plain");
    await until(`${id} has stopped`, () => !isAlive(stopping));
    for (const one of others) cluster.signal(one, "SIGCONT");

    expect(await up).toMatchObject({ code: 0, stderr: expect.stringContaining(`started ${id}`) });
    expect(cluster.isUp(id)).toBe(true);
  });

  test("run exits with the job's code and keeps stdout and stderr apart", async () => {
    const script = "echo to stdout; echo to stderr >&2; exit 7";

    const run = await cluster.nl(["run", "--", "sh", "-c", script]);

    expect(run.code).toBe(7);
    expect(run.stdout).toBe("to stdout\n");
    expect(run.stderr).toStartWith("to stderr\n");
    expect(run.stderr).not.toContain("attempt");
  });

  test.each(["SIGINT", "SIGTERM"] as const)("%s stops the job, then run itself", async (name) => {
    const { jobId } = newJob({ run: "true" });
    const words = ["run", "--id", jobId, "--", "sh", "-c", "echo up; sleep 600"];
    const { child } = await printing(name, words);

    // As timeout(1) does it: once to the process, once to its group.
    child.kill(name);
    child.kill(name);
    await child.exited;

    expect(child.signalCode).toBe(name);
    const cancelled = await cluster.nl(["ps", "--state", "cancelled", "-q"]);
    expect(cancelled.stdout).toContain(jobId);
  });

  test("a job is stopped when its output pipe closes, as in a local pipeline", async () => {
    const { jobId } = newJob({ run: "true" });
    const run = cluster.shellCommand("run", "--id", jobId, "--", "yes");

    const pipe = Bun.spawn(["sh", "-c", `${run} | head -n 1`], {
      env: cluster.env,
      stderr: "pipe",
    });

    expect(await pipe.stdout.text()).toBe("y\n");
    expect(await pipe.stderr.text()).not.toContain("cancel");
    const cancelled = await cluster.nl(["ps", "--state", "cancelled", "-q"]);
    expect(cancelled.stdout).toContain(jobId);
  });

  test("a started node stays up even if the report's pipe is closed", async () => {
    await cluster.nl(["node", "kill", "n3"]);
    const start = cluster.shellCommand("node", "start", "n3");

    const pipe = Bun.spawn(["sh", "-c", `${start} 2>&1 | head -n 1`], { env: cluster.env });

    expect(await pipe.stdout.text()).toContain("started n3");
    await pipe.exited;
    expect(cluster.isUp("n3")).toBe(true);
  });

  test("run reports when a retry restarts the output", async () => {
    const script = "echo out; exit 3";

    const run = await cluster.nl(["run", "--retries", "1", "--", "sh", "-c", script]);

    expect(run).toMatchObject({ code: 3, stdout: "out\n" });
    expect(run.stderr).toMatch(/^nl: \w+ was restarted: this is attempt 2$/m);
  });

  test("logs -f follows all attempts until the job finishes", async () => {
    const gate = lab.path("gate");
    const script = `echo try $NL_ATTEMPT; while [ ! -e ${gate} ]; do sleep 0.05; done; exit 1`;
    const submit = await cluster.nl(["submit", "--retries", "1", "--", "sh", "-c", script]);
    const id = submit.stdout.trim();
    const { child, output } = await printing("logs", ["logs", "-f", id]);

    writeFileSync(gate, "");

    expect(await child.exited).toBe(0);
    expect(output()).toBe(`try 1\nnl: ${id} was restarted: this is attempt 2\ntry 2\n`);
  });

  test("run fails at once if no node can run its job, or one of all nodes cannot", async () => {
    const [single, all] = await Promise.all([
      cluster.nl(["run", "--require", "gpu=a100", "--", "true"]),
      cluster.nl(["run", "--all-nodes", "--cpu", "900", "--", "true"]),
    ]);

    expect(single).toMatchObject({ code: 125, stderr: expect.stringMatching(/hint: .*gpu=a100/) });
    expect(all).toMatchObject({ code: 8, stderr: expect.stringContaining("n2 is too small") });
  });

  test("run passes bytes through unchanged and adds none", async () => {
    const run = await cluster.nl([
      "run",
      "--quiet",
      "--",
      "printf",
      "a\\000b\\377\\r\\nno newline at the end",
    ]);

    expect(run.code).toBe(0);
    expect(run.stdout).toBe("a\0b\ufffd\r\nno newline at the end");
  });

  test("a command that is missing is 127, one that cannot be executed 126", async () => {
    const [missing, notExecutable] = await Promise.all([
      cluster.nl(["run", "--", "no-such-program"]),
      cluster.nl(["run", "--", "/etc/passwd"]),
    ]);

    expect(missing.code).toBe(127);
    expect(notExecutable.code).toBe(126);
  });

  test("a shell line as one word is not found, and run shows how to run it", async () => {
    const run = await cluster.nl(["run", "printf line | wc -l"]);

    expect(run.code).toBe(127);
    expect(run.stderr).toContain("hint: to run a shell command line: nl run -- sh -c LINE\n");
  });

  test("down stops every process, including jobs, and up restores every job record", async () => {
    const detached = await cluster.nl(["run", "-d", "--", "sleep", "600"]);
    const jobId = detached.stdout.trim();
    await cluster.nl(["submit", "--wait", "--name", "earlier", "--", "true"]);
    const words = ["run", "--request-timeout", "5s", "--", "sh", "-c", "echo up; sleep 600"];
    const followed = await printing("followed", words);
    const listed = await cluster.nl(["ps", "--all", "-q"]);
    const living = cluster.processes();

    const down = await cluster.nl(["down", "--now"]);

    expect(await followed.child.exited).toBe(125);
    expect(followed.output()).toMatch(/^hint: .* nl wait \w{12}$/m);
    expect(down.code).toBe(0);
    expect(down.stderr).toMatch(new RegExp(`^stopping 2 running jobs: .*${jobId}`));
    expect(down.stderr).toContain("stopped n1 n2 n3");
    expect(living.filter(isAlive)).toEqual([]);
    expect(lab.processes()).toEqual([]);

    const up = await cluster.up("--driver", "plain");
    const resumed = await cluster.nl(["ps", "--all", "-q"]);

    expect(up.code).toBe(0);
    expect(up.stderr).toContain(`resumed: ${listed.stdout.trim().split("\n").length} jobs`);
    expect(resumed.stdout).toBe(listed.stdout);
    expect(resumed.stdout).toContain(jobId);
  });

  test("output is still there after all nodes were stopped and started", async () => {
    const named = await cluster.nl(["ps", "--all", "-o", "json"]);
    const echo = JSON.parse(named.stdout).find(({ name }: { name: string }) => name === "echo");

    const logs = await cluster.nl(["logs", echo.id]);

    expect(logs.stdout).toBe("hello\n");
  });

  test("a node whose directory is deleted does not restart; the others continue", async () => {
    const listed = await cluster.nl(["ps", "--all", "-q"]);
    await cluster.nl(["down", "--now"]);
    rmSync(join(cluster.root, "n3"), { recursive: true });

    const up = await cluster.up("--driver", "plain", "--", "echo", "two are enough");

    expect(up.stderr).toContain("n3 cannot start");
    expect(up.stderr).toContain("could vote twice");
    expect(up.stdout).toBe("two are enough\n");
    expect(up.code).toBe(0);
    expect(cluster.isUp("n3")).toBe(false);
    const after = await cluster.nl(["ps", "--all", "-q"]);
    expect(after.stdout).toContain(listed.stdout);
  });

  test("down reports that there is nothing to stop, and up prints the data directory", async () => {
    await cluster.nl(["down", "--now"]);

    const down = await cluster.nl(["down"]);
    const status = await cluster.nl(["status"]);

    expect(down.code).toBe(0);
    expect(down.stderr).toContain("nothing was running");
    expect(status.code).toBe(5);
    expect(status.stderr).toContain("nl up");
    expect(status.stderr).toContain("code: no_cluster");
  });

  test("nodes and clients ignore the proxy in the environment", async () => {
    other = await LocalCluster.allocate(lab, "other");
    const env = { https_proxy: "http://127.0.0.1:1" };
    const words = ["up", "--port-base", `${other.portBase}`, "--driver", "plain"];

    const up = await other.nl([...words, "--", "echo", "hello"], { env });

    expect(up.stderr).not.toContain("proxy");
    expect(up).toMatchObject({ code: 0, stdout: "hello\n" });
  });

  test("a running cluster moves to other ports, and its nodes find each other there", async () => {
    const there = await LocalCluster.allocate(lab, "there");
    const words = ["up", "--port-base", `${there.portBase}`, "--", "echo", "moved"];

    const moved = await other.nl(words);
    const listed = await other.nl(["ps", "--all", "-q"]);

    expect(moved).toMatchObject({ code: 0, stdout: "moved\n" });
    expect(moved.stderr).toContain(`rpc    127.0.0.1:${there.portBase} `);
    expect(listed.stdout.trim().split("\n")).toHaveLength(2);
  });

  test("two clusters that start at the same time do not take each other's ports", async () => {
    const both = [
      await LocalCluster.allocate(lab, "left"),
      await LocalCluster.allocate(lab, "right"),
    ];
    const words = ["up", "--nodes", "1", "--driver", "plain", "--", "echo", "hello"];

    const ups = await Promise.all(both.map((each) => each.nl(words)));

    for (const up of ups) expect(up).toMatchObject({ code: 0, stdout: "hello\n" });
  });

  test("node settings persist across down and up from another shell", async () => {
    const kept = await LocalCluster.allocate(lab, "kept");
    await kept.nl(["up", "--nodes", "1"], { env: { NL_SLOTS: "3", NL_DRIVER: "plain" } });
    await kept.nl(["down"]);

    const wrong = await kept.nl(["up"], { env: { NL_SLOTS: "many", NL_KEEP_JOBS: "7" } });
    const up = await kept.nl(["up"]);
    const nodes = await kept.nl(["node", "ls"]);

    expect(wrong.stderr).toContain("NL_KEEP_JOBS");
    expect(wrong.stderr).toContain("error: 2 settings are invalid");
    expect(up.stderr).toContain("set    NL_SLOTS, on this machine (to unset: NL_SLOTS= nl up)");
    expect(nodes.stdout).toMatch(/^n1 .* 0\/3 .* plain /m);
  });

  test("a cluster starts even if all but one of its nodes have left it", async () => {
    const shrunk = await LocalCluster.allocate(lab, "shrunk");
    await shrunk.up("--driver", "plain");

    await shrunk.nl(["cluster", "leave", "n3"]);
    const missing = await shrunk.up("--driver", "plain");
    await shrunk.nl(["cluster", "leave", "n2"]);
    await shrunk.nl(["down", "--now"]);
    const alone = await shrunk.up("--driver", "plain");

    expect(missing.stderr).toMatch(/n3 did not start: .*removed/);
    expect(missing.stderr).toContain("✓ the other nodes keep running");
    expect(missing.code).toBe(0);
    expect(alone.stderr).toContain("Cluster is up, without n2, n3.");
    expect(alone.code).toBe(0);
  });

  test("a node started alone does not wait for an election that cannot succeed", async () => {
    const started = await cluster.nl(["node", "start", "n1"]);

    expect(started.code, started.stderr).toBe(5);
    expect(started.stderr).toContain("n1 is running, but an election requires 2 of 3 nodes");
    expect(cluster.isUp("n1")).toBe(true);
  });
});

describe("nl agent --ephemeral", () => {
  test("leaves no tasks, task host or files behind", async () => {
    const { child, output } = await printing("ephemeral", [
      "agent",
      "--ephemeral",
      "--driver",
      "plain",
    ]);
    const root = await until("it says where", () => /--data (\S+)\n/.exec(output())?.[1] ?? null);
    const file = lab.path("task.pid");
    const script = `echo $$ > ${file}; exec sleep 600`;
    await until("it takes a job", async () => {
      const submitted = await cluster.nl(["submit", "--data", root, "--", "sh", "-c", script]);
      return submitted.code === 0;
    });
    const task = await until("the job runs", () => existsSync(file) && pidIn(file));

    child.kill("SIGINT");

    expect(await child.exited).toBe(0);
    expect(isAlive(task)).toBe(false);
    expect(processesNaming(root).filter(isAlive)).toEqual([]);
    expect(existsSync(root)).toBe(false);
  });

  test("has the runtime settings of a node, however it was started", async () => {
    const words = ["agent", "--ephemeral", "--driver", "plain"];
    const { child, output } = await printing("by-hand", words);
    // A signal before this point would hit a process that has no node yet.
    await until("it serves", () => output().includes("serving"));

    const settings = readFileSync(`/proc/${child.pid}/environ`, "utf8").split("\0");

    expect(settings).toContain("BUN_GC_TIMER_INTERVAL=10000");
    child.kill("SIGINT");
    expect(await child.exited).toBe(0);
  });

  test("exits cleanly even if its log pipe is closed", async () => {
    const child = Bun.spawn([...program("agent", "--ephemeral", "--driver", "plain")], {
      env: { ...cluster.env, TMPDIR: lab.directory },
      stdout: "ignore",
      stderr: "pipe",
    });
    const log = child.stderr.getReader();
    let output = "";
    while (!output.includes("serving")) output += Buffer.from((await log.read()).value ?? []);
    await log.cancel();

    child.kill("SIGINT");

    expect(await child.exited).toBe(0);
  });
});

const pidIn = (file: string): number | null => Number(readFileSync(file, "utf8")) || null;

/** Starts `nl` and waits for its first output. */
async function printing(name: string, words: readonly string[]) {
  const file = lab.path(`${name}.out`);
  const output = openSync(file, "a");
  const child = Bun.spawn([...program(...words)], {
    env: { ...cluster.env, TMPDIR: lab.directory },
    stdout: output,
    stderr: output,
  });
  closeSync(output);
  const printed = () => readFileSync(file, "utf8");
  await until(`${words.join(" ")} prints`, () => printed() !== "");
  return { child, output: printed };
}
