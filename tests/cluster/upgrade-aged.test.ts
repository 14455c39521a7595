import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { readFileSync, writeFileSync } from "node:fs";
import { z } from "zod";
import { TEST_MILLIS } from "../support/test-settings.ts";
import { newJob } from "./harness/jobs.ts";
import type { LocalCluster } from "./harness/local-cluster.ts";
import { RELEASE_1_1 } from "./harness/old-build.ts";
import { OldCluster } from "./harness/releases/old-cluster.ts";
import { output } from "./harness/releases/old-pipelines.ts";

/** A paused cluster of 1.1.0 with projects, repaired days and evicted flows is stopped and upgraded. */

/** 1.1.0 keeps the newest 2,000 flows. */
const OTHER_FLOWS = 2_100;
const BATCH = 100;

const EVICTED = { repaired: "2024-03-01", failed: "2024-03-02" };
const STORED = { repaired: "2024-03-03", failed: "2024-03-04" };
const OUTCOMES = {
  [EVICTED.repaired]: "completed",
  [EVICTED.failed]: "failed",
  [STORED.repaired]: "completed",
  [STORED.failed]: "failed",
};

let cluster: OldCluster;
let waitingJob = "";

beforeAll(async () => {
  cluster = await OldCluster.start(RELEASE_1_1);
  const { old, now } = cluster;
  await output(old, ["apply", "-f", saveProject("data", ["etl", "unused"])]);
  await output(old, ["apply", "-f", saveProject("other", ["tidy"])]);
  await runDays(EVICTED);
  await submitOtherFlows();
  await runDays(STORED);
  const evicted = await old.nl(["logs", "etl", "--date", EVICTED.failed]);
  expect(evicted.stderr).toContain("expired");
  await output(old, ["cluster", "pause", "--message", "moving racks"]);
  waitingJob = await cluster.submit("true");

  await cluster.stopWorker();
  await output(now, ["down"]);
  cluster.startWorker();
  await cluster.startAll();
  await cluster.untilRaised();
}, 2 * TEST_MILLIS);

afterAll(() => cluster?.close());

describe("after the upgrade", () => {
  test("the cluster is still paused, and runs the waiting job when it is resumed", async () => {
    const status = await cluster.now.nl(["status"]);
    const before = await cluster.client.getJob(waitingJob);

    await output(cluster.now, ["cluster", "resume"]);

    expect(status.stdout + status.stderr).toContain("moving racks");
    expect(before).toMatchObject({ ok: true, value: { job: { state: "pending" } } });
    expect(await cluster.wait(waitingJob)).toMatchObject({ state: "completed" });
  });

  test("every day has its outcome", async () => {
    expect(await outcomes()).toEqual(OUTCOMES);
  });

  test("a failed day resumes", async () => {
    await repair(cluster.now, STORED.failed);

    expect(await outcomes()).toEqual({ ...OUTCOMES, [STORED.failed]: "completed" });
  });

  test("a backfill runs only the day that is still failed", async () => {
    provideSource(EVICTED.failed);
    const range = ["--from", EVICTED.repaired, "--to", STORED.failed];

    await output(cluster.now, ["schedule", "backfill", "etl", ...range, "--wait"]);

    const loaded = readFileSync(cluster.lab.path("loaded"), "utf8").trim().split("\n");
    expect(loaded.toSorted()).toEqual(Object.keys(OUTCOMES));
  });

  test("the repaired days stay completed without their jobs", async () => {
    for (const step of ["load", "fetch"])
      await output(cluster.now, ["rm", "--name", step, "--yes"]);

    expect(Object.values(await outcomes())).toEqual(Object.keys(OUTCOMES).map(() => "completed"));
  });

  test("a prune stays in its project", async () => {
    await output(cluster.now, ["apply", "--prune", "--yes", "-f", saveProject("data", ["etl"])]);

    expect(await output(cluster.now, ["schedule", "ls", "-q"])).toBe("etl\ntidy\n");
  });
});

/** Returns the file's path. A run fails until `provideSource` is called for its date. */
function saveProject(project: string, names: readonly string[]): string {
  const load = "test -e $LAB/$NL_SCHEDULED_DATE; echo $NL_SCHEDULED_DATE >>$LAB/loaded";
  const schedule = {
    cron: "0 2 * * *",
    timezone: "UTC",
    paused: true,
    defaults: { driver: "plain", env: { LAB: cluster.lab.directory } },
    jobs: { fetch: { run: "echo fetched" }, load: { run: load, after: "fetch" } },
  };
  const schedules = Object.fromEntries(names.map((name) => [name, schedule]));
  const path = cluster.lab.path(`${project}.json`);
  writeFileSync(path, JSON.stringify({ project, schedules }));
  return path;
}

async function runDays({ repaired, failed }: typeof STORED): Promise<void> {
  for (const day of [repaired, failed]) {
    const words = ["schedule", "backfill", "etl", "--from", day, "--to", day, "--wait"];
    expect((await cluster.old.nl(words)).code).toBe(1);
  }
  await repair(cluster.old, repaired);
}

async function repair(program: LocalCluster, day: string): Promise<void> {
  provideSource(day);
  await output(program, ["flow", "rerun", "etl", "--date", day, "--failed", "--wait"]);
}

function provideSource(day: string): void {
  writeFileSync(cluster.lab.path(day), "");
}

/** Their jobs wait for an approval, so none of them runs. */
async function submitOtherFlows(): Promise<void> {
  const submit = async (): Promise<void> => {
    const { jobId: flowId, spec } = newJob({ run: "true", driver: "plain", approve: "Go?" });
    const flow = { flowId, name: "poll", jobs: [{ name: "a", spec }] };
    expect(await cluster.client.submitFlow(flow)).toMatchObject({ ok: true });
  };
  for (let count = 0; count < OTHER_FLOWS; count += BATCH) {
    await Promise.all(Array.from({ length: BATCH }, submit));
  }
}

/** The state of the newest run of each date. */
async function outcomes(): Promise<Readonly<Record<string, string>>> {
  const text = await output(cluster.now, ["schedule", "history", "etl", "-o", "json"]);
  const runs = z.array(z.object({ at: z.string(), flowState: z.string() })).parse(JSON.parse(text));
  return Object.fromEntries(runs.toReversed().map((run) => [run.at.slice(0, 10), run.flowState]));
}
