import { compareSeeds, explain, type Failure } from "../tests/lineage/shell/compare.ts";

const SEEDS_LISTED_MAX = 12;
const PROGRESS_EVERY = 1_000;

const sizeOf = ({ scenario }: Failure): number =>
  scenario.flow.steps.length + scenario.incidents.length;

/**
 * `bun scripts/shell-histories.ts FROM [COUNT]` runs many histories. For each kind of
 * failure, it prints the seeds and a short history.
 */
if (import.meta.main) {
  const [from = 1, count = 1] = process.argv.slice(2).map(Number);
  const failures: Failure[] = [];
  for (let done = 0; done < count; done += PROGRESS_EVERY) {
    if (done > 0) console.error(`… ${done} of ${count} histories`);
    const seeds = { from: from + done, count: Math.min(PROGRESS_EVERY, count - done) };
    failures.push(...(await Array.fromAsync(compareSeeds(seeds))));
  }
  const explained = new Set<number>();
  for (const [kind, some] of Map.groupBy(failures, (failure) => failure.kind)) {
    const seeds = some.slice(0, SEEDS_LISTED_MAX).map(({ scenario }) => scenario.seed);
    console.log(`== ${some.length} × ${kind} (seeds ${seeds.join(" ")})`);
    const smallest = some.reduce((a, b) => (sizeOf(b) < sizeOf(a) ? b : a));
    if (!explained.has(smallest.scenario.seed)) console.log(await explain(smallest));
    explained.add(smallest.scenario.seed);
  }
  const failed = new Set(failures.map(({ scenario }) => scenario)).size;
  console.log(`${count - failed} passed, ${failed} failed`);
  process.exitCode = Number(failed > 0);
}
