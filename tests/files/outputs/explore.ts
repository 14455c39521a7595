import { parseArgs } from "node:util";
import { checkSeeds } from "./check-seeds.ts";

/** Prints the violations of histories. See ../README.md. */

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { "one-node": { type: "boolean" } },
});
const [first = 1, count = 100] = positionals.map(Number);
let [checked, failed, attempts] = [0, 0, 0];
for await (const { history, attemptCount, violations } of checkSeeds(
  first,
  count,
  !values["one-node"],
)) {
  attempts += attemptCount;
  if (++checked % 20 === 0)
    console.error(`${checked} histories, ${Math.round(performance.now() / 1000)} s`);
  if (violations.length === 0) continue;
  failed += 1;
  console.log([JSON.stringify(history), ...violations].join("\n  "));
}
console.log(`${failed} of ${count} histories have violations, in ${attempts} attempts`);
process.exitCode = Number(failed > 0);
