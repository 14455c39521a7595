import { join } from "node:path";
import { stopCluster } from "../../cmd/up/stop-cluster.ts";
import type { Lab } from "./lab/lab.ts";
import { echoMap, SLOTS } from "./lab/map-cases.ts";
import { BARE_DOCKER } from "./lab/map-peers.ts";
import { median, millis, rate, ratio } from "./lab/statistics.ts";
import { requireTargets, type TargetResult, targetTable } from "./lab/targets.ts";
import { startCluster, timeScript } from "./lab/timed-row.ts";
import { nlCommand, run } from "./lab/up-cluster.ts";
import { type BenchOptions, isSelected } from "./options.ts";

/** The least ratio of a map's rate to that of `docker run`. */
const MAPS = [
  { name: "map of 100 items", items: 100, least: 5 },
  { name: "map of 1,000 items", items: 1_000, least: 20 },
] as const;
/** The rate of `docker run` does not depend on the number of items. */
const BARE_ITEMS = Number(process.env["NL_BENCH_JOBS"] ?? 100);
/** Idle containers are removed after 2 s, which must not slow the next measurement. */
const SETTLE_MILLIS = 5_000;

const UP = "nl up -- true";
const UP_RATIO_MAX = 2;

/** Default maps next to `docker run`, and the first job with and without Docker. */
export async function benchDocker(lab: Lab, options: BenchOptions): Promise<void> {
  if (isSelected(options, UP)) console.log(targetTable([await upResult(lab, options)]));
  const maps = MAPS.filter(({ name }) => isSelected(options, name));
  if (maps.length === 0) return;
  const nl = await startCluster(lab, { name: "docker", binary: options.binary, driver: "auto" });
  await timeScript(`${nl.command} run -- test -e /.dockerenv`);
  const bare: number[] = [];
  const rows = maps.map((map) => ({ ...map, rates: [] as number[] }));
  for (let round = 0; round < options.rounds; round++) {
    bare.push((BARE_ITEMS * 1000) / (await timeScript(BARE_DOCKER.script(BARE_ITEMS, SLOTS))));
    for (const { items, rates } of rows) {
      rates.push((items * 1000) / (await echoMap(nl, items)));
      await Bun.sleep(SETTLE_MILLIS);
    }
  }
  requireTargets(
    rows.map(({ name, least, rates }) => {
      const times = median(rates.map((own, round) => own / (bare[round] ?? Number.NaN)));
      const value = `${ratio(times)} (${rate(median(rates))} / ${median(bare).toFixed(1)} items/s)`;
      return { name: `${name} / docker run`, value, target: `≥ ${least}`, holds: times >= least };
    }),
  );
}

async function upResult(lab: Lab, { binary, rounds }: BenchOptions): Promise<TargetResult> {
  const times = { auto: [] as number[], process: [] as number[] };
  for (let round = 0; round < rounds; round++) {
    for (const [driver, samples] of Object.entries(times)) {
      const root = join(lab.directory, `up-${driver}-${round}`);
      const down = async () => void (await stopCluster(root, { graceMillis: 0 }));
      lab.onClose(down);
      const ran = await run(
        nlCommand(binary, "up", "--data", root, "--driver", driver, "--", "true"),
      );
      if (ran.exitCode !== 0) throw new Error(`${UP} failed (${ran.exitCode}):\n${ran.output}`);
      samples.push(ran.millis);
      await down();
    }
  }
  const [withDocker, without] = [median(times.auto), median(times.process)];
  return {
    name: `${UP}, with / without Docker`,
    value: `${ratio(withDocker / without)} (${millis(withDocker)} / ${millis(without)} ms)`,
    target: `aim: ≤ ${UP_RATIO_MAX}`,
    holds: withDocker / without <= UP_RATIO_MAX,
  };
}
