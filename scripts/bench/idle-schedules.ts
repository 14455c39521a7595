import { randomInt } from "node:crypto";
import type { Client } from "../../engine/client/client.ts";
import { mintJobId } from "../../engine/model/ids.ts";
import { parseSchedule } from "../../engine/schedules/documents/schedule-document.ts";
import { watchIdle } from "./idle.ts";
import type { Lab } from "./lab/lab.ts";
import { need } from "./lab/running-cluster.ts";
import { median, ratio, table } from "./lab/statistics.ts";
import type { Build } from "./lab/timed-row.ts";
import { connectClient, up } from "./lab/up-cluster.ts";
import { verdictOf } from "./lab/verdict.ts";
import type { BenchOptions } from "./options.ts";
import { buildBoth, type Pair } from "./release.ts";

const SCHEDULES = 1_000;
const AT_ONCE = 50;
/** Two polls of the timers of schedules. */
const ROUND_SECONDS = 10;
/** The servers compile their polls, and collect the garbage of the runs. */
const WARM_UP_SECONDS = 60;
const POLL_MILLIS = 500;
const RUNS_MILLIS_MAX = 600_000;

/** Fails if the leader of idle schedules uses more CPU time than that of the last release. */
export async function benchIdleSchedules(lab: Lab, options: BenchOptions): Promise<void> {
  if (options.rounds < 2) throw new Error("noise cannot be measured with fewer than two rounds");
  const binaries = await buildBoth(lab, options);
  const pids = [
    await startLeader(lab, { name: "current", binary: binaries.current }),
    await startLeader(lab, { name: "released", binary: binaries.released }),
  ];
  await Bun.sleep(WARM_UP_SECONDS * 1_000);
  const rounds: Pair<number>[] = [];
  while (rounds.length < options.rounds) {
    // Both are measured at once, so that other work on the machine affects them alike.
    const shares = (await watchIdle(pids, ROUND_SECONDS)).map(({ cpuShare }) => cpuShare);
    const [current = Number.NaN, released = Number.NaN] = shares;
    rounds.push({ current, released });
  }
  const verdict = verdictOf(rounds.map(({ current, released }) => current / released));
  const percent = (side: keyof Pair<number>) =>
    (100 * median(rounds.map((round) => round[side]))).toFixed(2);
  const noise = `${Math.round((verdict.noise - 1) * 100)} %`;
  console.log(
    table([
      ["% of a core", "release", "now", "ratio", "noise"],
      [
        `${SCHEDULES} idle schedules`,
        percent("released"),
        percent("current"),
        ratio(verdict.ratio),
        noise,
      ],
    ]),
  );
  if (verdict.isSlower) throw new Error("the leader uses more CPU time than the last release");
}

/** Each schedule has run once, so that its alerts have a record to read. Returns the agent's pid. */
async function startLeader(lab: Lab, build: Build): Promise<number> {
  const cluster = await up(lab, { ...build, driver: "process", nodes: 1 });
  const client = connectClient(cluster);
  try {
    await forEachSchedule(async (name, index) => {
      need(await client.putSchedule(need(parseSchedule(name, definitionOf(index))), false));
    });
    await forEachSchedule(async (name) => {
      need(await client.runSchedule(name, mintJobId(randomInt)));
      await untilSuccess(client, name);
    });
  } finally {
    client.close();
  }
  console.error(`  ${build.name}: ${SCHEDULES} schedules have run`);
  return cluster.nodes[0]?.agent ?? Number.NaN;
}

async function forEachSchedule(work: (name: string, index: number) => Promise<void>) {
  for (let first = 0; first < SCHEDULES; first += AT_ONCE) {
    const indexes = Array.from({ length: AT_ONCE }, (_, offset) => first + offset);
    await Promise.all(indexes.map((index) => work(`s${index}`, index)));
  }
}

/** A quarter each: no alerts, a deadline, other alerts, and a need. The next time is 12 hours ahead. */
function definitionOf(index: number): object {
  const hour = (ahead: number) => `${(new Date().getUTCHours() + ahead) % 24}`.padStart(2, "0");
  const daily = { cron: `0 ${hour(12)} * * *`, driver: "auto", run: "true" };
  const kinds = [
    daily,
    { ...daily, timezone: "Etc/GMT+1", alert: { done_by: `${hour(14)}:00` } },
    { ...daily, alert: { no_success_for: "26h", running_for: "2h", failing: true } },
    { ...daily, needs: [`s${index % AT_ONCE}`] },
  ];
  return kinds[Math.floor(index / AT_ONCE) % kinds.length] ?? daily;
}

async function untilSuccess(client: Client, name: string): Promise<void> {
  const deadline = Date.now() + RUNS_MILLIS_MAX;
  while (!need(await client.getSchedule(name)).schedule?.lastSuccessAt) {
    if (Date.now() > deadline) throw new Error(`${name} has not succeeded`);
    await Bun.sleep(POLL_MILLIS);
  }
}
