import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import { parseSchedule } from "../../engine/schedules/documents/schedule-document.ts";
import { processCpuMillis } from "./lab/cpu-meter.ts";
import type { Lab } from "./lab/lab.ts";
import { need } from "./lab/running-cluster.ts";
import { millis, ratio, table } from "./lab/statistics.ts";
import { type Nl, startCluster, timeScript } from "./lab/timed-row.ts";
import { connectClient } from "./lab/up-cluster.ts";
import { type BenchOptions, isSelected } from "./options.ts";

/** A chain of `needs`: each schedule needs the one before it, and takes its times. */
type Chain = { readonly nl: Nl; readonly length: number };

/** The fields of a chain's schedules, besides `needs`. */
type Definition = { readonly first: object; readonly others: object };

type Phase = {
  readonly name: string;
  /** Without it, later phases have nothing to measure. */
  readonly isRequired?: true;
  readonly run: (chain: Chain) => Promise<void>;
};

type Cost = { readonly elapsed: number; readonly cpu: number; readonly turn: number };

const [SHORT, LONG] = [100, 1_000];
const MEASURES = ["elapsed", "cpu"] as const;
const RATIO_MAX = 15;
const TURN_MILLIS_MAX = 250;
const PROBE_MILLIS = 20;
const POLL_MILLIS = 100;
/** The time of a run must still be ahead when the request that sets it reaches the server. */
const LEAD_MILLIS = 1_000;
const RUN_MILLIS_MAX = 600_000;

const ORIGINAL: Definition = { first: { cron: "0 2 1 1 *" }, others: {} };
const RETIMED: Definition = { ...ORIGINAL, first: { cron: "0 3 1 1 *" } };
const REWRITTEN: Definition = { ...RETIMED, others: { run: "true 2" } };

const APPLY: Phase = {
  name: "apply",
  isRequired: true,
  run: (chain) => apply(chain, ORIGINAL, `${chain.length} changed`),
};
/** Only the first schedule stays, with new times. */
const PRUNE: Phase = {
  name: "prune",
  isRequired: true,
  run: ({ nl, length }) =>
    apply({ nl, length: 1 }, { ...ORIGINAL, first: { cron: "0 4 1 1 *" } }, `${length} changed`),
};

const PHASES: readonly Phase[] = [
  APPLY,
  { name: "change nothing", run: (chain) => apply(chain, ORIGINAL, "nothing to change") },
  { name: "change the first", run: (chain) => apply(chain, RETIMED, "1 changed") },
  { name: "change all", run: (chain) => apply(chain, REWRITTEN, "[0-9]* changed") },
  { name: "waiting runs", run: runChain },
  PRUNE,
];

/** Fails if a long chain costs too much more than a short one, or blocks a server. */
export async function benchSchedules(lab: Lab, options: BenchOptions): Promise<void> {
  const nl = await startCluster(lab, { ...options, name: "chain", driver: "process" });
  const phases = PHASES.filter((one) => one.isRequired || isSelected(options, one.name));
  // The first chain has the servers compile their code, which would favour the ratio.
  await measureChain({ nl, length: SHORT }, phases);
  const short = await measureChain({ nl, length: SHORT }, phases);
  const long = await measureChain({ nl, length: LONG }, phases);
  const rows = phases.map(({ name }, at) => ({
    name,
    few: short[at] as Cost,
    many: long[at] as Cost,
  }));
  const headings = ["elapsed", "servers' CPU"].flatMap((one) => [
    `${one}, ${SHORT}`,
    `${LONG}`,
    "ratio",
  ]);
  const lines = rows.map(({ name, few, many }) => [
    name,
    ...MEASURES.flatMap((key) => [
      millis(few[key]),
      millis(many[key]),
      ratio(many[key] / few[key]),
    ]),
    millis(many.turn),
  ]);
  console.log(table([["milliseconds", ...headings, "longest turn"], ...lines]));
  const misses = rows.flatMap(({ name, few, many }) => [
    ...(MEASURES.some((key) => many[key] > RATIO_MAX * few[key])
      ? [`${name} costs over ${RATIO_MAX} times as much`]
      : []),
    ...(many.turn > TURN_MILLIS_MAX ? [`${name} has a turn over ${TURN_MILLIS_MAX} ms`] : []),
  ]);
  if (misses.length > 0) throw new Error(misses.join("; "));
}

async function measureChain(chain: Chain, phases: readonly Phase[]): Promise<readonly Cost[]> {
  const costs: Cost[] = [];
  for (const { name, run } of phases) {
    const cost = await measure(chain.nl, () => run(chain));
    console.error(`  ${chain.length} schedules, ${name}: ${millis(cost.elapsed)} ms`);
    costs.push(cost);
  }
  await removeFirst(chain.nl);
  return costs;
}

async function measure({ cluster }: Nl, work: () => Promise<void>): Promise<Cost> {
  const cpuMillis = () =>
    cluster.nodes.reduce((sum, { agent }) => sum + processCpuMillis(agent), 0);
  const ended = new AbortController();
  const probes = cluster.nodes.map(({ agent }, at) => {
    const client = connectClient({ ...cluster, addresses: cluster.addresses.slice(at, at + 1) });
    return longestTurn(client, agent, ended.signal).finally(() => client.close());
  });
  const [from, cpuBefore] = [performance.now(), cpuMillis()];
  await work().finally(() => ended.abort());
  const [elapsed, cpu] = [performance.now() - from, cpuMillis() - cpuBefore];
  return { elapsed, cpu, turn: Math.max(...(await Promise.all(probes))) };
}

/**
 * An upper bound that needs no code in the server: the most CPU time that its main thread used
 * between two responses. Time spent waiting for a core does not count.
 */
async function longestTurn(client: Client, pid: number, ended: AbortSignal): Promise<number> {
  const usedMillis = (): number =>
    Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, "utf8"), 10) / 1e6;
  let longest = 0;
  for (let before = usedMillis(); !ended.aborted;) {
    await Bun.sleep(PROBE_MILLIS);
    await client.whoAmI();
    const after = usedMillis();
    longest = Math.max(longest, after - before);
    before = after;
  }
  return longest;
}

async function apply({ nl, length }: Chain, wanted: Definition, summary: string): Promise<void> {
  const schedules = Array.from({ length }, (_, at) => [
    `s${at}`,
    {
      driver: "auto",
      run: "true",
      ...(at === 0 ? wanted.first : { needs: [`s${at - 1}`], ...wanted.others }),
    },
  ]);
  const file = join(nl.directory, "chain.json");
  writeFileSync(file, JSON.stringify({ schedules: Object.fromEntries(schedules) }, null, 2));
  const log = join(nl.directory, "chain.log");
  await timeScript(
    `${nl.command} apply --prune -f '${file}' >/dev/null 2>'${log}' && grep -qx '${summary}' '${log}' ` +
      `|| { cat '${log}'; exit 1; }`,
  );
}

/** All schedules are due at once, and each run waits for the one before it. */
async function runChain({ nl, length }: Chain): Promise<void> {
  const at = Math.ceil((Date.now() + LEAD_MILLIS) / 1_000) * 1_000;
  const first = { at: new Date(at).toISOString().replace(".000", ""), run: "true" };
  const client = connectClient(nl.cluster);
  try {
    need(await client.putSchedule(need(parseSchedule("s0", first)), false));
    while ((need(await client.getSchedule(`s${length - 1}`)).schedule?.lastSuccessAt ?? 0) < at) {
      if (Date.now() > at + RUN_MILLIS_MAX) throw new Error("the last schedule has not run");
      await Bun.sleep(POLL_MILLIS);
    }
  } finally {
    client.close();
  }
}

const removeFirst = ({ command }: Nl): Promise<number> => timeScript(`${command} schedule rm s0`);
