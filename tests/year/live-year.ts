import type { Lab } from "../cluster/harness/lab.ts";
import { LAST_RELEASE } from "../cluster/harness/old-build.ts";
import { CYCLE_DAYS, type Day, dayOf } from "./calendar.ts";
import { Inbox } from "./inbox.ts";
import { SharedClock } from "./shared-clock.ts";
import { buildForYear } from "./test-build.ts";
import { WORKLOADS } from "./workloads.ts";
import { STORE_BYTES, type Workload, Year } from "./year.ts";
import { type Setup, USERS, YearCluster } from "./year-cluster.ts";
import { MIB, MIN_FREE_BYTES, YearDisk } from "./year-disk.ts";

type Variant = Setup & {
  /** Whether the nodes start on the last release. */
  readonly hasUpgrade: boolean;
};

export const VARIANTS: Readonly<Record<string, Variant>> = {
  "one-node": { nodes: 1, isRoot: false, hasUpgrade: false },
  "three-nodes": { nodes: 3, isRoot: true, hasUpgrade: true },
};

/** The run ends early after this many, because the later ones mostly follow from the first. */
const PROBLEMS_MAX = 10;
/** The clock jumps to this long before an appointment. */
const LEAD_MILLIS = 10;
/** The Raft log, snapshots and logs of a node, once they have reached their limits. */
const OVERHEAD_BYTES = 3 * MIB;

/** Lives through the days, and returns every disagreement between nl and the ledgers. */
export async function liveYear(
  lab: Lab,
  variant: Variant,
  days: number,
): Promise<readonly string[]> {
  const year = await startYear(lab, variant, days);
  try {
    const workloads: Workload[] = [];
    for (const start of WORKLOADS) workloads.push(await start(year));
    for (let number = 0; number < days; number++) {
      await liveDay(year, workloads, dayOf(number));
      if (year.problems.length >= PROBLEMS_MAX) return year.problems;
    }
    for (const { name, finish } of workloads) {
      await attempt(year, name, async () => console.log(`  ${name}: ${await finish()}`));
    }
    return year.problems;
  } finally {
    year.cluster.closeClients();
    await year.inbox.close();
  }
}

async function startYear(lab: Lab, variant: Variant, days: number): Promise<Year> {
  const { hasUpgrade, nodes } = variant;
  const clock = new SharedClock(lab.path("clock"), dayOf(-1).at("12:00"));
  const [binary, released] = [lab.path("nl-current"), lab.path("nl-released")];
  await buildForYear(binary, clock);
  if (hasUpgrade) await buildForYear(released, clock, LAST_RELEASE);
  const disk = new YearDisk(lab.path("disk"));
  const cluster = await YearCluster.create(lab, variant);
  cluster.install(hasUpgrade ? released : binary);
  await cluster.up();
  await cluster.awaitBallasts();
  // Each store grows until it is as large as the free space above `min-free`.
  disk.resize(MIN_FREE_BYTES + (nodes + 1) * STORE_BYTES + nodes * OVERHEAD_BYTES);

  const inbox = new Inbox();
  await cluster.nl("admin", "notify", "nodes", inbox.urlOf("admin"));
  for (const user of USERS) {
    const out = cluster.directoryOf(user);
    await cluster.nl("admin", "certs", "issue", "--user", user, "--role=submitter", "--out", out);
    await cluster.nl(user, "notify", "default", inbox.urlOf(user));
  }
  // A long run first fills the retention periods under the release.
  const upgradeDay = hasUpgrade ? (days > 4 * CYCLE_DAYS ? CYCLE_DAYS : 0) + 7 : -1;
  return new Year({ days, upgradeDay, binary, clock, disk, cluster, inbox });
}

async function liveDay(year: Year, workloads: readonly Workload[], day: Day): Promise<void> {
  year.today = day;
  const appointments = workloads
    .flatMap(({ name, plan }) => plan(day).map(([time, run]) => ({ name, at: day.at(time), run })))
    .sort((a, b) => a.at - b.at);
  for (const { name, at, run } of appointments) {
    year.clock.jumpTo(at - LEAD_MILLIS);
    await attempt(year, name, run);
  }
}

async function attempt(year: Year, name: string, run: () => Promise<void> | void): Promise<void> {
  try {
    await run();
  } catch (cause) {
    year.fail(`${name}: ${cause instanceof Error ? cause.message : String(cause)}`);
  }
}
