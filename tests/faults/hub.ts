import { existsSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Lab } from "../cluster/harness/lab.ts";
import { isIsolated } from "../cluster/harness/network.ts";
import { checkHistory } from "./checker/check-history.ts";
import { readHistory } from "./history.ts";
import type { Run } from "./launch.ts";
import { runFaults } from "./run-faults.ts";
import { runSoak } from "./run-soak.ts";

/** The process of one run, which `launch.ts` starts in namespaces of its own. */

const PRINTED_PER_CHECK_MAX = 5;
/** Time for setup, recovery and the checks, beyond the planned length of a run. */
const OVERTIME_SECONDS = 900;

if (!isIsolated) throw new Error("this changes its network, so only launch.ts may start it");
const run: Run = JSON.parse(process.argv[2] ?? "");
const lab = new Lab();
const history = lab.path("evidence", "witness", "history");

const problems = await Promise.race([
  run.kind === "faults" ? runFaults(lab, run).then(() => []) : runSoak(lab, run),
  Bun.sleep((run.seconds + OVERTIME_SECONDS) * 1_000).then(() => ["the run did not end"]),
  new Promise<never>((_, reject) =>
    process.on("unhandledRejection", reject).on("uncaughtException", reject),
  ),
]).catch((cause: unknown) => [String(cause)]);
const violations = existsSync(history) ? checkHistory(readHistory(history)) : [];
const lines = [...problems];
for (const [check, all] of Map.groupBy(violations, ({ check }) => check)) {
  const rest = all.length - PRINTED_PER_CHECK_MAX;
  lines.push(...all.slice(0, PRINTED_PER_CHECK_MAX).map(({ detail }) => `${check}: ${detail}`));
  if (rest > 0) lines.push(`${check}: and ${rest} more`);
}

for (const line of lines) console.log(`  ${line}`);
if (lines.length > 0 || process.env["NL_TEST_KEEP"] === "1") {
  const kept = mkdtempSync(join(tmpdir(), `nl-${run.kind}-${run.seed}-`));
  Bun.spawnSync([
    "sh",
    "-c",
    'cp "$0"/*.log "$0"/witness/history "$1"',
    lab.path("evidence"),
    kept,
  ]);
  console.log(`  the history and the logs of the nodes are in ${kept}`);
}
// The lab's janitor cleans up when this process has exited, and `launch.ts` waits for that.
process.exit(lines.length === 0 ? 0 : 1);
