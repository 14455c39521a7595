import { cpSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { sourceCommit } from "../cmd/cli/source-commit.ts";
import { Lab } from "../tests/cluster/harness/lab.ts";
import { CYCLE_DAYS } from "../tests/year/calendar.ts";
import { liveYear, VARIANTS } from "../tests/year/live-year.ts";
import { parseCount, parseWords, reject } from "./command-line.ts";

/** Real nodes live through a year on a small disk (tests/year/README.md). */

const { values } = parseWords({
  options: {
    days: { type: "string", default: "365" },
    variant: { type: "string", default: "one-node" },
  },
});
const variant =
  new Map(Object.entries(VARIANTS)).get(values.variant) ??
  reject(`--variant must be ${Object.keys(VARIANTS).join(", ")}, not "${values.variant}"`);
// In fewer days, the dumps could outgrow the stores only if each took most of one.
const days = parseCount("days", values.days, CYCLE_DAYS * variant.nodes);
if (process.getuid?.() !== 0) reject("mounting the small disk needs root");

console.log(`${days} days, ${values.variant}, commit ${sourceCommit() ?? "unknown"}`);
const lab = new Lab();
const { length: failed } = await liveYear(lab, variant, days);
if (failed > 0) console.log(`the nodes' logs are in ${keepLogs()}`);
await lab.close();
console.log(failed === 0 ? "✓ nl and the ledgers agree" : `✗ ${failed} disagreements`);
console.log(failed === 0 ? "1 passed, 0 failed" : "0 passed, 1 failed");
process.exit(failed === 0 ? 0 : 1);

function keepLogs(): string {
  const directory = mkdtempSync(join(tmpdir(), "nl-year-"));
  const root = lab.path("disk", "nl");
  for (const path of new Bun.Glob("**/{nl,task-host}.log*").scanSync(root)) {
    cpSync(join(root, path), join(directory, path));
  }
  return directory;
}
