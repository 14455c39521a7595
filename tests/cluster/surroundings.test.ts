import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

/** Compares what one program observes in a shell and in jobs with the manual's list of differences. */

type Observed = Readonly<Record<string, string>>;

/** Saving takes longer than nl waits for the background processes of a job that ends by itself. */
const SCRIPT = "sh observe.sh 11; echo finished";
const FILES = `mkdir -p files/directory; cd files; touch private program; ln -s private link
chmod 600 private; chmod 750 program directory; touch -hd 2001-01-01 *; touch -d 2002-01-01 program`;
const LOGIN = {
  PATH: "/usr/bin:/bin",
  USER: "root",
  LOGNAME: "root",
  LANG: "C",
  TZ: "UTC",
  EDITOR: "vi",
};
const JOB = { run: SCRIPT, upload: ".", driver: "process", kill_grace: "1m" };
/** These differ between any two jobs. */
const UNIQUE = /^(?:NL_JOB_ID|NL_FENCE|TRACEPARENT)$/;

const lab = new Lab();
const umask = process.umask();
afterAll(() => {
  process.umask(umask);
  return lab.close();
});
const cwd = lab.path("project");
let cluster: LocalCluster;
const observed = new Map<string, Promise<Observed>>();
const ids = new Map<string, string>();

const nl = (...words: readonly string[]) => cluster.nl(words, { cwd, env: LOGIN });

describe.skipIf(isMissing("root", "sandbox"))("the manual lists every difference", () => {
  const lacksDocker = isMissing("docker");

  beforeAll(async () => {
    cluster = await LocalCluster.allocate(lab, "dev");
    // The runtime reads this, so all jobs fit on the node at once.
    const env = { WTF_numberOfProcessorCores: "16" };
    const up = ["up", "--port-base", `${cluster.portBase}`, "--nodes", "1"];
    expect(await cluster.nl(up, { env })).toMatchObject({ code: 0 });
    writeProject();
    process.umask(0o027);
    await observeShell();
    const command = ["--grace", "1m", "--", "sh", "-ec", SCRIPT];
    const uploaded = (driver: string) => ["--driver", driver, "--upload", ".", ...command];
    for (const driver of ["process", "plain", ...(lacksDocker ? [] : ["docker"])]) {
      await observeJob(driver, ["run", ...uploaded(driver)]);
    }
    await observeJob("here", ["run", "--here", ...command]);
    await observeJob("map", ["map", ...uploaded("process"), "{}", ":::", "sh"]);
    await observeJob("step", ["flow", "run", "flow.json"]);
    expect(await nl("apply", "-f", "schedule.json")).toMatchObject({ code: 0 });
    await observeJob("schedule", ["schedule", "run", "yearly"]);
    await observed.get("process");
    await observeJob("rerun", ["rerun", `${ids.get("process")}`]);
  });
  afterAll(() => cluster.closeClients());

  test.each(["process", "plain", "here"])("between a shell and %s", (kind) =>
    expectListed("shell", kind),
  );

  test.skipIf(lacksDocker)("between a shell and docker", () => expectListed("shell", "docker"));

  test.each(["map", "step", "schedule", "rerun"])("between nl run and a %s", (kind) =>
    expectListed("process", kind),
  );

  test("and a script's child can save its work in every job", async () => {
    for (const [kind, facts] of observed) {
      expect([kind, (await facts)["grace period"]]).toEqual([kind, "used"]);
    }
  });

  test("and the files of a schedule are recent", async () => {
    expect((await observed.get("schedule"))?.["file times"]).toBe("recent recent");
  });
});

function writeProject(): void {
  mkdirSync(cwd);
  copyFileSync(join(import.meta.dir, "../support/observe.sh"), join(cwd, "observe.sh"));
  expect(Bun.spawnSync(["sh", "-ec", FILES], { cwd }).exitCode).toBe(0);
  writeFileSync(join(cwd, "flow.json"), JSON.stringify({ jobs: { only: JOB } }));
  const schedules = { yearly: { cron: "0 0 1 7 *", ...JOB } };
  writeFileSync(join(cwd, "schedule.json"), JSON.stringify({ schedules }));
}

/**
 * Starts the script in a shell, and signals its process group when it is ready, as `kill %1` does.
 * Until then, the script creates and deletes a file in the project, which would fail an upload.
 */
async function observeShell(): Promise<void> {
  const env = { HOME: lab.env["HOME"], ...LOGIN };
  const child = Bun.spawn(["sh", "-ec", SCRIPT], { cwd, env, detached: true, stderr: "ignore" });
  let output = "";
  const read = async (): Promise<Observed> => {
    for await (const chunk of child.stdout) output += Buffer.from(chunk).toString();
    return parse(output);
  };
  observed.set("shell", read());
  await until("the shell is ready", () => output.endsWith("ready\n"));
  process.kill(-child.pid, "SIGTERM");
}

/** Starts a job, and cancels it when it is ready. */
async function observeJob(kind: string, words: readonly string[]): Promise<void> {
  let errors = "";
  const started = nl(...words).then(({ stderr }) => (errors = stderr));
  const client = cluster.client();
  const id = await until(`the ${kind} job runs`, async () => {
    const listed = await client.listJobs({ states: ["running"] });
    const known = [...ids.values()];
    const job = listed.ok && listed.value.jobs.find((one) => !known.includes(one.id));
    if (!job) throw new Error(errors);
    return job.id;
  });
  ids.set(kind, id);
  const logs = async () => (await nl("logs", id)).stdout;
  await until(`the ${kind} job is ready`, async () => (await logs()).includes("ready\n"));
  const ended = Promise.all([started, nl("cancel", id), nl("wait", id)]);
  observed.set(kind, ended.then(logs).then(parse));
}

function parse(output: string): Observed {
  const lines = [...output.matchAll(/^([^=\n]+)=(.*)$/gm)];
  return Object.fromEntries(
    lines.map(([, name = "", value = ""]) => [name, UNIQUE.test(name) ? "unique" : value]),
  );
}

async function expectListed(reference: string, kind: string): Promise<void> {
  const [before = {}, after = {}] = await Promise.all([
    observed.get(reference),
    observed.get(kind),
  ]);
  // The lab adds these to the environment of nl, which --here passes on.
  const added: Observed = kind === "here" ? { ...lab.runtime, TERM: `${lab.env["TERM"]}` } : {};
  const differing = Object.keys({ ...before, ...after }).filter(
    (key) => (before[key] ?? added[key]) !== after[key],
  );
  const listed = listedFor(kind);
  const matches = (pattern: string, name: string) => new Bun.Glob(pattern).match(name);

  expect({
    unlisted: differing
      .filter((name) => !listed.some((pattern) => matches(pattern, name)))
      .map((name) => `${name}: ${before[name]} became ${after[name]}`),
    unobserved: listed.filter((pattern) => !differing.some((name) => matches(pattern, name))),
  }).toEqual({ unlisted: [], unobserved: [] });
}

/** A row names its subjects in code spans, or else is one subject. */
function listedFor(kind: string): readonly string[] {
  const manual = readFileSync(join(import.meta.dir, "../../cmd/help/environment.md"), "utf8");
  const section = manual.split(/^## /m).find((text) => text.startsWith("Differences")) ?? "";
  return [...section.matchAll(/^\| (.+?) \| (.+?) \|/gm)]
    .filter(([, , kinds = ""]) => kinds.split(", ").includes(kind))
    .flatMap(([, what = ""]) => what.match(/(?<=`)[\w/*]+(?=`)/g) ?? [what.toLowerCase()]);
}
