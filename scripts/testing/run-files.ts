import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import type { MissingRequirements } from "../../tests/support/requirements.ts";
import { TEST_ENVIRONMENT, TEST_MILLIS } from "../../tests/support/test-settings.ts";
import type { Tier } from "../../tests/support/tier.ts";
import { BRIEF_RUN_SETTINGS } from "../brief-run.ts";
import { parseJunitReport, type TestCase } from "./junit-report.ts";
import { Progress } from "./progress.ts";
import { readRecordedTimes } from "./recorded-times.ts";
import { BUN, ROOT, temporaryPath } from "./repository.ts";
import { type Finished, runCommand } from "./run-command.ts";
import { addTallies, EMPTY_TALLY, parseBunTally, type Tally } from "./tally.ts";

export type FileRun = {
  readonly paths: readonly string[];
  /** The form in which the tests run. */
  readonly tier: Tier;
  readonly missing: MissingRequirements;
  /** The built nl. Without it, tests run the source, which starts five times more slowly. */
  readonly program: string | null;
  readonly limitMinutes: number;
  /** For files that each need the whole machine. */
  readonly isSerial: boolean;
};

export type FileResults = { readonly tally: Tally; readonly cases: readonly TestCase[] };

/** One `bun test`, to which the common flags and variables are added. */
export type Launch = {
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly paths: readonly string[];
};

/** The harness has ports for so many clusters. */
const LANES_MAX = 5;

/** Tests also wait, so there are more lanes than cores. */
export const LANES = Math.min(LANES_MAX, availableParallelism() + 1);

/** They fill the cores. A later tier has fewer, because more of its nodes are under full load. */
const EXTRA_LANES: Readonly<Record<Tier, number>> = { default: 2, ci: 1, release: 0 };

const lanesOf = ({ tier, isSerial }: FileRun): number =>
  isSerial ? 1 : Math.min(LANES_MAX, LANES + EXTRA_LANES[tier]);

/** Runs the longest files first. The workers keep their modules, which halves the work. */
export function runFiles(run: FileRun): Promise<FileResults> {
  const flags = [`--parallel=${lanesOf(run)}`, "--no-isolate", timingsFlag(run.tier)];
  return runLanes(run, [[{ command: [...BUN, "test", ...flags], env: {}, paths: run.paths }]]);
}

/** The lanes run side by side, and each runs its launches in turn. Only failures are printed. */
export async function runLanes(
  run: FileRun,
  lanes: readonly Iterable<Launch>[],
): Promise<FileResults> {
  const progress = new Progress();
  const finished: (Finished & FileResults)[] = [];
  const runLane = async (lane: Iterable<Launch>): Promise<void> => {
    for (const launch of lane) finished.push(await runLaunch(run, launch, progress));
  };
  await Promise.all(lanes.map(runLane));
  progress.stop();
  for (const { tally, output } of finished) {
    if (tally.failed > 0) console.log(output.replace(/^\.+\n/gm, "").trimEnd());
  }
  return {
    tally: finished.map(({ tally }) => tally).reduce(addTallies, EMPTY_TALLY),
    cases: finished.flatMap(({ cases }) => cases),
  };
}

/** Builds nl once for all files. Null, after printing the cause, if the source does not build. */
export async function buildProgram(): Promise<string | null> {
  const program = temporaryPath("nl");
  const build = Bun.spawn([...BUN, "scripts/build.ts", program], { cwd: ROOT, stdout: "ignore" });
  return (await build.exited) === 0 ? program : null;
}

async function runLaunch(
  run: FileRun,
  launch: Launch,
  progress: Progress,
): Promise<Finished & FileResults> {
  const report = temporaryPath("junit.xml");
  const flags = ["--dots", `--timeout=${TEST_MILLIS}`, "--reporter=junit"];
  const paths = launch.paths.map((path) => `./${path}`);
  const { output, exitCode } = await runCommand({
    command: [...launch.command, ...flags, `--reporter-outfile=${report}`, ...paths],
    env: {
      ...(!run.isSerial && BRIEF_RUN_SETTINGS),
      ...TEST_ENVIRONMENT,
      ...launch.env,
      // Bun then rejects `test.only`, which would hide the other tests of its file.
      CI: "true",
      NL_TEST_TIER: run.tier,
      NL_TEST_MISSING: Object.keys(run.missing).join(","),
      ...(run.program !== null && { NL_TEST_PROGRAM: run.program }),
    },
    limitMinutes: run.limitMinutes,
    onOutput: (chunk) => progress.onOutput(chunk),
  });
  const cases = existsSync(report) ? parseJunitReport(readFileSync(report, "utf8")) : [];
  return { output, exitCode, tally: parseBunTally(output, exitCode), cases };
}

function timingsFlag(tier: Tier): string {
  const path = temporaryPath("timings.json");
  const rows = readRecordedTimes().toSorted((a, b) => +(a.tier === tier) - +(b.tier === tier));
  const millis = rows.map(({ name, elapsedSeconds }) => [name, Math.round(elapsedSeconds * 1000)]);
  writeFileSync(path, JSON.stringify({ version: 1, files: Object.fromEntries(millis) }));
  return `--timings=${path}`;
}
