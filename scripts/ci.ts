import { existsSync } from "node:fs";
import { join } from "node:path";
import { addTallies, EMPTY_TALLY, formatTally, parseClosingLine } from "./test-report.ts";

/** Runs the parts of CI one after another. The last line adds up their results. */

const root = join(import.meta.dir, "..");
/** etcd's scenario data is not part of this repository (CONTRIBUTING.md). */
const SCENARIOS = process.env["NL_ETCD_SCENARIOS"] ?? "";
const hasScenarios = existsSync(SCENARIOS);

const PARTS = [
  ...(hasScenarios ? ['scripts/bun scripts/scenarios.ts "$NL_ETCD_SCENARIOS"'] : []),
  "scripts/bun scripts/build-launcher.ts --check",
  // The tests use other seeds.
  "scripts/bun scripts/sim.ts --layer all --seeds 3000 --from 10000 --shrink",
  "scripts/bun scripts/sim.ts --layer sqlite --seeds 40 --from 10000 --shrink",
  "scripts/bun scripts/mutants.ts --starts 1 --seeds 5000 --known",
  "scripts/test faults",
  "scripts/test long",
  "NL_SYSTEMS=debian-13,container scripts/test systems",
  "scripts/test",
];

let total = { ...EMPTY_TALLY, skipped: hasScenarios ? 0 : 1 };
const summary = hasScenarios ? [] : ["! skipped etcd's scenarios: NL_ETCD_SCENARIOS names no file"];
for (const command of PARTS) {
  console.log(`$ ${command}`);
  const started = performance.now();
  const child = Bun.spawn(["sh", "-c", command], { cwd: root, stderr: "inherit" });
  let output = "";
  for await (const chunk of child.stdout.pipeThrough(new TextDecoderStream())) {
    process.stdout.write(chunk);
    output += chunk;
  }
  const tally = parseClosingLine(output, await child.exited);
  const seconds = Math.round((performance.now() - started) / 1000);
  summary.push(`${tally.failed > 0 ? "✗" : "✓"} ${command}: ${formatTally(tally)} in ${seconds} s`);
  total = addTallies(total, tally);
}
process.stdout.write([...summary, formatTally(total), ""].join("\n"));
process.exitCode = total.failed === 0 ? 0 : 1;
