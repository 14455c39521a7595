import type { Lab } from "../lab/lab.ts";
import { millis, rate, ratio, table } from "../lab/statistics.ts";
import { requireTargets, type TargetResult } from "../lab/targets.ts";
import { type BenchOptions, isSelected } from "../options.ts";
import { buildBoth } from "../release.ts";
import { CHAINS } from "./chains.ts";
import { HollowCluster } from "./hollow-cluster.ts";
import { MANY_JOBS } from "./many-jobs.ts";
import { MANY_SCHEDULES } from "./many-schedules.ts";
import { MANY_WORKERS } from "./many-workers.ts";
import type { Figure, Scenario } from "./scenario.ts";
import { THREE_SERVERS } from "./three-servers.ts";

type Row = Figure & { readonly baseline: number };

const SCENARIOS = [MANY_WORKERS, MANY_JOBS, MANY_SCHEDULES, CHAINS, THREE_SERVERS];

/** How a leader's cost grows with its workers and jobs, in this build and in the last release. */
export async function benchNodes(lab: Lab, options: BenchOptions): Promise<void> {
  const { current, released } = await buildBoth(lab, options);
  const rows: Row[] = [];
  for (const scenario of SCENARIOS.flatMap((one) => selected(one, options))) {
    const prepared = await HollowCluster.prepare(lab, current, scenario);
    const measureWith = async (binary: string) => {
      console.error(binary);
      return measure(await HollowCluster.open(lab, binary, prepared), scenario);
    };
    const figures = await measureWith(current);
    // A build is not compared with itself.
    const earlier = released === current ? [] : await measureWith(released);
    rows.push(
      ...figures.map((one, at) => ({ ...one, baseline: earlier[at]?.value ?? Number.NaN })),
    );
  }
  const cells = rows.map(({ name, value, baseline }) => [
    name,
    format(baseline),
    format(value),
    baseline === 0 ? "" : ratio(value / baseline),
  ]);
  console.log(table([["", "baseline", "now", "ratio"], ...cells]));
  requireTargets(rows.flatMap(targetsOf));
}

function selected(scenario: Scenario, options: BenchOptions): readonly Scenario[] {
  const parts = Object.entries(scenario.parts).filter(([name]) => isSelected(options, name));
  const workers = options.workers.at(-1) ?? scenario.workers;
  return parts.length === 0 ? [] : [{ ...scenario, workers, parts: Object.fromEntries(parts) }];
}

async function measure(cluster: HollowCluster, scenario: Scenario): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  for (const [part, measurePart] of Object.entries(scenario.parts)) {
    for (const figure of await measurePart(cluster, scenario.workers)) {
      const name = `${part}, ${scenario.workers} workers: ${figure.name}`;
      console.error(`  ${name}: ${format(figure.value)}`);
      figures.push({ ...figure, name });
    }
  }
  await cluster.stop();
  return figures;
}

function targetsOf({ name, value, baseline, atMost, atLeast, ratioAtMost }: Row): TargetResult[] {
  const result = (target: string, holds: boolean) => [
    { name, value: format(value), target, holds },
  ];
  if (atMost !== undefined) return result(`≤ ${atMost}`, value <= atMost);
  if (atLeast !== undefined) return result(`≥ ${atLeast}`, value >= atLeast);
  if (ratioAtMost === undefined || Number.isNaN(baseline)) return [];
  return result(`≤ ${ratioAtMost} × ${format(baseline)}`, value <= ratioAtMost * baseline);
}

const format = (value: number): string =>
  Number.isInteger(value) || value >= 100 ? rate(value) : millis(value);
