import { existsSync } from "node:fs";
import { runScenario } from "../tests/scenarios/etcd-adapter.ts";
import { expectationCount, undetectedFlips } from "../tests/scenarios/flips.ts";
import type { Block } from "../tests/scenarios/scenario.ts";
import { reject } from "./command-line.ts";

/**
 * `bun scripts/scenarios.ts FILE` runs etcd's scenarios, given as JSON by name, against the Raft
 * core. It then mutates each expected value in turn; every mutation must be detected.
 */
const path = process.argv[2];
if (path === undefined) reject("usage: bun run scenarios FILE");
if (!existsSync(path)) reject(`${path}: no such file`);

type Scenarios = Readonly<Record<string, { readonly blocks: readonly Block[] }>>;
const scenarios: Scenarios = await Bun.file(path).json();

let failed = 0;
let expectations = 0;
for (const [name, { blocks }] of Object.entries(scenarios)) {
  const problems = problemsOf(blocks);
  console.log(`${problems.length === 0 ? "pass" : "FAIL"} ${name} (${blocks.length} commands)`);
  for (const problem of problems) console.log(`     ${problem}`);
  if (problems.length > 0) failed += 1;
  expectations += expectationCount(blocks);
}
console.log(`${Object.keys(scenarios).length - failed} passed, ${failed} failed`);
if (failed === 0) console.log(`mutations of all ${expectations} expected values were detected`);
process.exit(failed === 0 ? 0 : 1);

function problemsOf(blocks: readonly Block[]): readonly string[] {
  try {
    return [
      ...mismatchesOf(blocks),
      ...undetectedFlips(blocks).map((location) => `not noticed: ${location}`),
    ];
  } catch (error) {
    return [error instanceof Error ? (error.stack ?? error.message) : String(error)];
  }
}

function mismatchesOf(blocks: readonly Block[]): readonly string[] {
  return runScenario(blocks).map(({ block, cmd, what, expected, actual }) => {
    const where = `#${block} ${cmd.replaceAll("\n", " ")}: ${what}`;
    return `${where}: expected ${JSON.stringify(expected)}, not ${JSON.stringify(actual)}`;
  });
}
