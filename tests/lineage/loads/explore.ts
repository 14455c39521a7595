import { type Failure, runHistory, shrink } from "./history.ts";

const SEEDS_LISTED_MAX = 12;

/**
 * `bun tests/lineage/loads/explore.ts FROM [COUNT]` runs many histories. For each kind of
 * failure, it prints the seeds and the shortest history.
 */
if (import.meta.main) {
  const [from = 1, count = 1] = process.argv.slice(2).map(Number);
  const failures: (Failure & { readonly seed: number })[] = [];
  for (let seed = from; seed < from + count; seed++) {
    const failure = await runHistory(seed);
    if (seed % 1_000 === 0) console.log(`seed ${seed} reached`);
    if (failure === null) continue;
    console.log(`seed ${seed} fails: ${failure.kind}`);
    failures.push({ ...failure, seed });
  }
  for (const [kind, some] of Map.groupBy(failures, (failure) => failure.kind)) {
    const shortest = some.reduce((a, b) => (b.text.length < a.text.length ? b : a));
    const seeds = some.slice(0, SEEDS_LISTED_MAX).map(({ seed }) => seed);
    console.log(`== ${some.length} × ${kind} (seeds ${seeds.join(" ")})`);
    console.log((await shrink(shortest.seed, shortest)).text);
  }
  console.log(`${count - failures.length} of ${count} histories passed, from seed ${from}`);
  process.exitCode = Number(failures.length > 0);
}
