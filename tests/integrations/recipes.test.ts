import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import type { JobDetail } from "../../engine/records/job-record.ts";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { installBinary } from "../cluster/harness/program.ts";
import { until } from "../cluster/harness/until.ts";
import { ENVIRONMENTS, isMissing, processDriver } from "../support/requirements.ts";

/** The recipes of `nl help integrations`, taken from the page and run with the real programs. */

const page = readFileSync(join(import.meta.dir, "../../cmd/help/integrations.md"), "utf8");
const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");
afterAll(() => lab.close());

type Texts = Readonly<Record<string, string>>;

/** The code block that starts with this text. */
function recipe(start: string): string {
  const blocks = [...page.matchAll(/^```\w+\n(.*?)^```$/gms)].map(([, body = ""]) => body);
  const found = blocks.find((body) => body.startsWith(start));
  if (found === undefined) throw new Error(`the page has no recipe that starts with ${start}`);
  return found.trimEnd();
}

function project(name: string, files: Texts): string {
  const directory = lab.path(name);
  mkdirSync(directory);
  for (const [file, text] of Object.entries(files)) writeFileSync(join(directory, file), text);
  return directory;
}

/** Starts a script in a process group of its own, to which `signal` goes as from a terminal. */
function start(script: string, cwd: string, env: Texts = cluster.env) {
  const PATH = [lab.path("bin"), join(ENVIRONMENTS.python, "bin"), lab.env["PATH"]].join(":");
  const options = { cwd, env: { ...env, PATH }, detached: true, stderr: "pipe" } as const;
  const child = Bun.spawn(["bash", "-e", "-c", script], options);
  const ended = Promise.all([child.stdout.text(), child.stderr.text(), child.exited]);
  return {
    outcome: ended.then(([stdout, stderr, code]) => ({ stdout, stderr, code })),
    signal: (name: NodeJS.Signals) => process.kill(-child.pid, name),
  };
}

/** Waits until the filter selects this many jobs. */
const jobs = (count: number, ...filter: readonly string[]): Promise<readonly JobDetail[]> =>
  until(`${count} jobs match ${filter.join(" ")}`, async () => {
    const found = JSON.parse((await cluster.nl(["inspect", ...filter, "-o", "json"])).stdout);
    return found.length === count && found;
  });

const read = (directory: string, file: string): string =>
  readFileSync(join(directory, file), "utf8");

beforeAll(async () => {
  await installBinary(lab.path("bin", "nl"));
  expect(await cluster.up("--driver", processDriver())).toMatchObject({ code: 0 });
});

describe.skipIf(isMissing("make"))("make", () => {
  const Makefile = `${recipe("SHELL := nl")}
quoting:
\t@printf '[%s]' "it's" 'a  "b"' '$$HOME' \\
\t  '#' "$$(echo \\\\)" $(shell test -n "$$NL_JOB_ID" && echo in-a-job); echo warning >&2
broken: ; @echo partial >$@; exit 7
never: broken ; @touch $@
slow%: ; @echo partial >$@; sleep 600
`;
  const directory = project("make", { Makefile });
  const make = (goals: string) => start(`exec ${recipe("make -j")} ${goals}`, directory);

  test("runs each recipe as a job, with its variables, quoting and output", async () => {
    const { code, stdout, stderr } = await make("all.txt quoting").outcome;

    expect(code, stderr).toBe(0);
    expect(read(directory, "all.txt")).toBe("hello, ada\nhello, bob\n");
    expect(stdout).toContain(`[it's][a  "b"][$HOME][#][\\][in-a-job]`);
    expect(stderr).toContain("warning\n");
    const made = await jobs(3, "--command", ".txt");
    expect(made.map(({ spec }) => spec?.cpuMillis).toSorted()).toEqual([1000, 500, 500]);
  });

  test("stops at a failed recipe, with its exit code", async () => {
    const { code, stderr } = await make("never").outcome;

    expect(code).toBe(2);
    expect(stderr).toContain("broken] Error 7");
    expect(["broken", "never"].filter((file) => existsSync(join(directory, file)))).toEqual([]);
  });

  test("cancels its parallel jobs on Ctrl-C, and leaves no partial target", async () => {
    const written = () => ["slow1", "slow2"].filter((file) => existsSync(join(directory, file)));
    const running = make("slow1 slow2");
    await until("both recipes run", () => written().length === 2);

    running.signal("SIGINT");
    await running.outcome;

    await jobs(2, "--command", "sleep 600", "--state", "cancelled");
    expect(written()).toEqual([]);
  });
});

describe.skipIf(isMissing("sandbox"))("in a sandbox", () => {
  test.skipIf(isMissing("python"))("the Python program runs jobs over HTTPS", async () => {
    const directory = project("python", { "squares.py": recipe("import json") });
    const env = {
      ...lab.env,
      NL_URL: `https://127.0.0.1:${cluster.portBase + 10}`,
      NL_TOKEN: (await cluster.nl(["token", "create"])).stdout.trim(),
      NL_CA: join(cluster.clientDirectory, "ca.pem"),
    };

    const outcome = await start("python3 squares.py", directory, env).outcome;

    expect(outcome).toEqual({ code: 0, stdout: "[1, 4, 9]\n", stderr: "" });
  });

  test("the CI step has the job's output, report and exit code, and can be cancelled", async () => {
    const admin = project("admin", {});
    await start(recipe("nl certs issue"), admin).outcome;
    const step: { run: string; env: Texts } = parse(recipe("on: push")).jobs.test.steps[1];
    const env = {
      ...lab.env,
      NL_ADDR: cluster.addresses.join(","),
      CA_PEM: read(admin, "ci/ca.pem"),
      CLIENT_PEM: read(admin, "ci/client.pem"),
      CLIENT_KEY_PEM: read(admin, "ci/client-key.pem"),
    };
    const checkout = project("ci", { "test.sh": "echo testing; echo '<a/>' >report.xml; exit 3" });
    const stuck = project("ci-endless", { "test.sh": "echo started; sleep 601" });

    const failing = start(step.run, checkout, env);
    const endless = start(`exec >../ci.log\n${step.run}`, stuck, env);
    const failed = await failing.outcome;
    // The job may already run before the step has set its trap.
    await until("the step follows its job", () => read(lab.directory, "ci.log") !== "");
    endless.signal("SIGINT");

    expect(env).toContainKeys(Object.keys(step.env) as (keyof typeof env)[]);
    expect(failed).toMatchObject({ code: 3, stdout: expect.stringContaining("testing\n") });
    expect(read(checkout, "report.xml")).toBe("<a/>\n");
    expect((await endless.outcome).code).toBe(130);
    await jobs(1, "--command", "test.sh", "--state", "cancelled");
  });
});

describe.skipIf(isMissing("snakemake"))("Snakemake", () => {
  const Snakefile = `${recipe("rule count")}
rule broken:
    output: "broken.txt"
    shell: "until [ -e proceed ]; do sleep 0.05; done; echo no such table >&2; exit 7"
rule slow:
    output: "slow.txt"
    shell: "sleep 602"
`;
  const polled = project("polled", { Snakefile });
  const interrupted = project("interrupted", { Snakefile });
  const snakemake = (words: string, directory: string) =>
    start(`exec ${recipe("snakemake ")} ${words}`, directory);
  let polling: ReturnType<typeof start>;

  // Started early, because most of its time goes into starting Python.
  beforeAll(() => {
    polling = snakemake("count broken --keep-going --seconds-between-status-checks 1", polled);
  });

  test("cancels its jobs on Ctrl-C", async () => {
    await start(recipe("mkdir -p ~/.local/bin"), interrupted).outcome;
    // Snakemake does not cancel the jobs whose status it is checking, so it must not check.
    const running = snakemake("slow --seconds-between-status-checks 600 2>log", interrupted);
    await until("the job is submitted", () => read(interrupted, "log").includes("Submitted job"));
    await jobs(1, "--name", "slow", "--state", "running");

    running.signal("SIGINT");

    const [slow] = await jobs(1, "--name", "slow", "--state", "cancelled");
    expect((await cluster.nl(["status", slow?.id ?? ""])).stdout).toBe("failed\n");
  });

  test("polls through a leader change, and reports a finished and a failed rule", async () => {
    const [count] = await jobs(1, "--name", "count");
    const [broken] = await jobs(1, "--name", "broken");

    const leader = await cluster.leader();
    await cluster.kill(leader);
    const duringElection = await cluster.nl(["status", broken?.id ?? ""]);
    cluster.startAgent(leader, "--driver", processDriver());
    writeFileSync(join(polled, "proceed"), "");
    const { code, stderr } = await polling.outcome;

    expect(duringElection).toMatchObject({ code: 0, stdout: "running\n" });
    expect(code).toBe(1);
    expect(stderr).toContain("(Rule: count)");
    expect(read(polled, "count.txt")).toBe("1\n2\n");
    expect(stderr).toContain(`external_jobid: ${broken?.id}`);
    expect((await cluster.nl(["logs", broken?.id ?? ""])).stderr).toContain("no such table");
    expect(count?.spec).toMatchObject({ cpuMillis: 2000, memoryBytes: 500 * 2 ** 20 });
    expect(broken?.spec).toMatchObject({ cpuMillis: 1000, memoryBytes: 1000 * 2 ** 20 });
  });
});
