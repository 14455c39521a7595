import { denying } from "../../tests/support/denying.ts";
import type { Lab } from "./lab/lab.ts";
import { median } from "./lab/statistics.ts";
import { requireTargets } from "./lab/targets.ts";
import { nlCommand, run, treeCpuMillis, up } from "./lab/up-cluster.ts";
import type { BenchOptions } from "./options.ts";

const JOBS = Number(process.env["NL_BENCH_JOBS"] ?? 500);
const RATIO_MAX = 1.3;
const RUN_MILLIS_MAX = 600_000;
/** The node removes the last directories after the map has ended. */
const SETTLE_MILLIS = 500;

/** An element with input gets no starter, so it starts as a separate job does. */
const KINDS = {
  element: [],
  "new process": ["--stdin", import.meta.path],
} as const;

/** The CPU time of a node and its tasks for a job that Landlock confines, and for a plain one. */
export async function benchConfinement(lab: Lab, { binary, rounds }: BenchOptions): Promise<void> {
  const wrapper = denying("namespaces");
  const cluster = await up(lab, { name: "build", binary, driver: "auto", nodes: 1, wrapper });
  const nl = (name: string, ...words: readonly string[]) =>
    run(nlCommand(binary, name, "--data", cluster.root, ...words), RUN_MILLIS_MAX);
  if ((await nl("run", "--", "ls", "/")).exitCode === 0) throw new Error("jobs are not confined");
  const jobMillis = async (driver: string, words: readonly string[]): Promise<number> => {
    const items = Array.from({ length: JOBS }, (_, at) => `${at}`);
    const before = treeCpuMillis(cluster);
    const ran = await nl("map", "--driver", driver, ...words, "--", "true", ":::", ...items);
    if (ran.exitCode !== 0) throw new Error(`nl map failed:\n${ran.output}`);
    await Bun.sleep(SETTLE_MILLIS);
    return (treeCpuMillis(cluster) - before) / JOBS;
  };
  const medianRatio = async (name: string, words: readonly string[]): Promise<number> => {
    const ratios: number[] = [];
    // The first round warms up.
    for (let round = 0; round <= rounds; round++) {
      const order = round % 2 === 0 ? ["auto", "plain"] : ["plain", "auto"];
      const millis: Record<string, number> = {};
      for (const driver of order) millis[driver] = await jobMillis(driver, words);
      const { auto = NaN, plain = NaN } = millis;
      console.log(`${name} ${round}: confined ${auto.toFixed(2)} ms, plain ${plain.toFixed(2)} ms`);
      if (round > 0) ratios.push(auto / plain);
    }
    return median(ratios);
  };
  const targets = [];
  for (const [name, words] of Object.entries(KINDS)) {
    const ratio = await medianRatio(name, words);
    const holds = ratio <= RATIO_MAX;
    targets.push({ name, value: ratio.toFixed(2), target: `≤ ${RATIO_MAX}`, holds });
  }
  requireTargets(targets);
}
