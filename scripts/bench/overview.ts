import { randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { parseJobSpec } from "../../engine/documents/jobs/parse-job-spec.ts";
import { mintJobId } from "../../engine/model/ids.ts";
import { ListEventsRequest } from "../../proto/gen/nl/v1/diagnosis.ts";
import type { Lab } from "./lab/lab.ts";
import { need } from "./lab/running-cluster.ts";
import { median, millis, ratio, table } from "./lab/statistics.ts";
import type { Build } from "./lab/timed-row.ts";
import { connectClient, nlCommand, run, type UpCluster, up } from "./lab/up-cluster.ts";
import type { BenchOptions } from "./options.ts";
import { buildBoth } from "./release.ts";

const JOBS = Number(process.env["NL_BENCH_JOBS"] ?? 5_000);
/** Waiting jobs are in every snapshot. The others are finished. */
const WAITING_SHARE = 0.2;
const TABS = 4;

const REPORTS = [
  "overview?limit=50",
  "attention?limit=100",
  "schedule-summaries?state=any&limit=30",
];
/** The finished jobs that a page requests. The overview of 1.5.0 requested as many as the list. */
const FINISHED = { list: 5_000, overview: 100 };

type Dashboard = {
  readonly cluster: UpCluster;
  readonly pid: number;
  get(path: string): Promise<Response>;
};

/** What loading a page of the dashboard costs its server. Fails if open tabs disturb the cluster. */
export async function benchOverview(lab: Lab, options: BenchOptions): Promise<void> {
  const binaries = await buildBoth(lab, options);
  const released = await open(lab, { name: "released", binary: binaries.released });
  const current = await open(lab, { name: "current", binary: binaries.current });
  const rows = [[`${JOBS} jobs, ms of the main thread`, "release", "now", "ratio"]];
  for (const [page, finished] of Object.entries(FINISHED)) {
    const pairs: (readonly [Cost, Cost])[] = [];
    for (let round = 0; round < options.rounds; round++) {
      pairs.push([await costOf(released, FINISHED.list), await costOf(current, finished)]);
    }
    for (const key of ["total", "longest stall"] as const) {
      const times = ([0, 1] as const).map((side) =>
        millis(median(pairs.map((pair) => pair[side][key]))),
      );
      const share = median(pairs.map(([before, after]) => after[key] / before[key]));
      rows.push([`${page}: ${key}`, ...times, ratio(share)]);
    }
  }
  console.log(table(rows));
  const events = await eventsDuring(current.cluster, async () => {
    for (let round = 0; round < options.rounds; round++) {
      await Promise.all(Array.from({ length: TABS }, () => loadPage(current, FINISHED.overview)));
    }
  });
  if (events > 0)
    throw new Error(`the cluster recorded ${events} events while ${TABS} tabs loaded`);
  console.log(`${TABS} tabs loaded ${options.rounds} times; no server was reported down`);
}

async function open(lab: Lab, build: Build): Promise<Dashboard> {
  const cluster = await up(lab, { ...build, driver: "plain" });
  await fill(cluster);
  const { output } = await run(nlCommand(build.binary, "ui", "--data", cluster.root));
  const link = /http\S+/.exec(output)?.[0] ?? "";
  const login = await fetch(link, { redirect: "manual" });
  const headers = { cookie: login.headers.getSetCookie()[0]?.split(";")[0] ?? "" };
  const get = (path: string): Promise<Response> => fetch(new URL(`/v1/${path}`, link), { headers });
  const { nodeId } = (await (await get("status")).json()) as { readonly nodeId: string };
  return { cluster, get, pid: cluster.nodes.find(({ id }) => id === nodeId)?.agent ?? Number.NaN };
}

/** Every spec is distinct, and needs a label that no node has. */
async function fill(cluster: UpCluster): Promise<void> {
  const client = connectClient(cluster);
  const jobs = Array.from({ length: JOBS }, (_, at) => ({
    jobId: mintJobId(randomInt),
    spec: need(parseJobSpec({ name: `row-${at}`, run: `echo ${at}`, require: ["absent"] })),
  }));
  await client.submitJobs(jobs);
  const finished = jobs.slice(Math.floor(JOBS * WAITING_SHARE));
  for (const answer of await Promise.all(finished.map(({ jobId }) => client.cancelJob(jobId))))
    need(answer);
  client.close();
}

type Cost = { readonly total: number; readonly "longest stall": number };

/** A stall is the CPU time that the thread uses before it answers a trivial request. */
async function costOf(dashboard: Dashboard, finished: number): Promise<Cost> {
  const used = (): number =>
    Number.parseInt(
      readFileSync(`/proc/${dashboard.pid}/task/${dashboard.pid}/schedstat`, "latin1"),
      10,
    ) / 1e6;
  const start = used();
  await loadPage(dashboard, finished);
  const total = used() - start;
  let [isLoading, stall] = [true, 0];
  const loaded = loadPage(dashboard, finished).finally(() => (isLoading = false));
  while (isLoading) {
    const before = used();
    await (await dashboard.get("whoami")).text();
    stall = Math.max(stall, used() - before);
  }
  await loaded;
  return { total, "longest stall": stall };
}

async function loadPage({ get }: Dashboard, finished: number): Promise<void> {
  const reports = REPORTS.map(async (path) => (await get(path)).text());
  const watch = await get(`watch?wholeArrays=true&latestRuns=true&finished=${finished}`);
  let end = "";
  for await (const chunk of watch.body ?? []) {
    end = end.slice(-20) + Buffer.from(chunk).toString("latin1");
    if (end.includes('"done":true')) break;
  }
  await Promise.all(reports);
}

/** An idle cluster records an event only if a node is suspected or the leader changes. */
async function eventsDuring(cluster: UpCluster, work: () => Promise<void>): Promise<number> {
  const client = connectClient(cluster);
  const count = async (): Promise<number> =>
    need(await client.listEvents(ListEventsRequest.fromPartial({}))).events.length;
  const before = await count();
  await work();
  const added = (await count()) - before;
  client.close();
  return added;
}
