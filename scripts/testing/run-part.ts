import { findMissing, type MissingRequirements } from "../../tests/support/requirements.ts";
import type { Tier } from "../../tests/support/tier.ts";
import { measured, measureFiles } from "./measure.ts";
import { PART_MINUTES_MAX, PARTS, type Part } from "./parts.ts";
import { recordTimes } from "./recorded-times.ts";
import { BUN } from "./repository.ts";
import { runCommand } from "./run-command.ts";
import { buildProgram, type FileResults, type FileRun, runFiles } from "./run-files.ts";
import { skippedTitles } from "./skips.ts";
import { addTallies, EMPTY_TALLY, formatTally, parseClosingLine, type Tally } from "./tally.ts";

export type PartResult = {
  readonly name: string;
  readonly tally: Tally;
  readonly seconds: number;
  readonly skipped: readonly string[];
  /** It failed only because the machine lacks a tool, which says nothing about the commit. */
  readonly lacksTools?: boolean;
};

export type RunnerOptions = {
  /** A missing requirement is a failure, and not a reason to skip. */
  readonly isStrict: boolean;
  /** Records the times in tests/times.tsv. */
  readonly measures: boolean;
};

type Outcome = {
  readonly tally: Tally;
  readonly cpuSeconds?: number;
  readonly skipped?: readonly string[];
  readonly lacksTools?: boolean;
};
type Machine = Pick<FileRun, "missing" | "program">;

const ONE_FAILURE: Tally = { ...EMPTY_TALLY, failed: 1 };

export const formatResult = ({ name, tally, seconds }: PartResult): string =>
  `${tally.failed > 0 ? "✗" : tally.passed > 0 ? "✓" : "-"} ${name.padEnd(18)} ${formatTally(tally)} in ${Math.round(seconds)} s`;

/** Runs parts. It builds nl and probes the machine once, when the first test file needs that. */
export class PartRunner {
  readonly #options: RunnerOptions;
  #machine: Machine | undefined;

  constructor(options: RunnerOptions) {
    this.#options = options;
  }

  /** Empty until a test file has run. */
  get missing(): MissingRequirements {
    return this.#machine?.missing ?? {};
  }

  async run(part: Part): Promise<PartResult> {
    const started = performance.now();
    const { tally, cpuSeconds, skipped = [], lacksTools = false } = await this.#outcomeOf(part);
    const seconds = (performance.now() - started) / 1000;
    if (cpuSeconds !== undefined && PARTS.includes(part)) {
      recordTimes([{ name: part.name, tier: part.tier, cpuSeconds, elapsedSeconds: seconds }]);
    }
    // A part that ran nothing must not look as if it had passed.
    const isEmpty = tally.passed + tally.failed + tally.skipped === 0;
    return { name: part.name, tally: isEmpty ? ONE_FAILURE : tally, seconds, skipped, lacksTools };
  }

  async #outcomeOf(part: Part): Promise<Outcome> {
    const lacking = Object.entries(part.programs ?? {}).filter(([name]) => !Bun.which(name));
    if (lacking.length > 0) {
      const packages = lacking.map(([, name]) => name).join(" ");
      console.log(`error: ${part.name} needs programs: as root, run apt-get install ${packages}`);
      return { tally: ONE_FAILURE, lacksTools: true };
    }
    if (part.kind === "files") return this.#runFiles(part.paths(), part);
    if (part.skipReason === undefined) return this.#runScript(part.words);
    const skipped = [`the part ${part.name}: ${part.skipReason}`];
    return { tally: { ...EMPTY_TALLY, skipped: 1 }, skipped };
  }

  async #runScript(words: readonly string[]): Promise<Outcome> {
    console.log(`$ scripts/bun ${words.join(" ")}`);
    const measuring = this.#options.measures ? measured([...BUN, ...words]) : null;
    const { output, exitCode } = await runCommand({
      command: measuring?.command ?? [...BUN, ...words],
      limitMinutes: PART_MINUTES_MAX,
      onOutput: (chunk) => void process.stdout.write(chunk),
    });
    const tally = parseClosingLine(output, exitCode);
    return measuring === null ? { tally } : { tally, cpuSeconds: measuring.cpuSeconds() };
  }

  async #runFiles(
    paths: readonly string[],
    { tier, isSerial }: { readonly tier: Tier; readonly isSerial: boolean },
  ): Promise<Outcome> {
    // Without paths, `bun test` would run every file.
    if (paths.length === 0) return { tally: EMPTY_TALLY };
    console.log(`… running ${paths.length} test ${paths.length === 1 ? "file" : "files"}`);
    this.#machine ??= await prepareMachine();
    const { missing, program } = this.#machine;
    if (program === null) return { tally: ONE_FAILURE };
    const run = { paths, tier, isSerial, missing, program, limitMinutes: PART_MINUTES_MAX };
    const results = await (this.#options.measures ? measureFiles(run) : runFiles(run));
    printRerunCommand(results, tier);
    const unmet = this.#options.isStrict ? failMissing(missing) : EMPTY_TALLY;
    return {
      ...results,
      tally: addTallies(results.tally, unmet),
      skipped: skippedTitles(results.cases),
      lacksTools: unmet.failed > 0 && results.tally.failed === 0,
    };
  }
}

async function prepareMachine(): Promise<Machine> {
  const building = buildProgram();
  return { missing: findMissing(), program: await building };
}

function printRerunCommand({ cases }: FileResults, tier: Tier): void {
  const paths = new Set(cases.flatMap(({ outcome, path }) => (outcome === "failed" ? path : [])));
  if (paths.size === 0) return;
  const form = tier === "default" ? "" : `NL_TEST_TIER=${tier} `;
  console.log(`to run the failed files again: ${form}scripts/test ${[...paths].join(" ")}`);
}

function failMissing(missing: MissingRequirements): Tally {
  const names = Object.keys(missing);
  if (names.length > 0) {
    console.log(`error: this tier needs every tool, but the machine lacks ${names.join(", ")}`);
    console.log(
      "hint: .ci/run installs the tools as root, and scripts/test skipped has the reasons",
    );
  }
  return { ...EMPTY_TALLY, failed: names.length };
}
