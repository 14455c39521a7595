export type Tally = {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
};

export const EMPTY_TALLY: Tally = { passed: 0, failed: 0, skipped: 0 };

export const addTallies = (a: Tally, b: Tally): Tally => ({
  passed: a.passed + b.passed,
  failed: a.failed + b.failed,
  skipped: a.skipped + b.skipped,
});

export const formatTally = ({ passed, failed, skipped }: Tally): string =>
  `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`;

/** Reads the last line that `formatTally` wrote. A run that lacks it or exits with an error has failed. */
export function parseClosingLine(output: string, exitCode: number): Tally {
  const line = output.match(/^\d+ passed, \d+ failed.*$/gm)?.at(-1) ?? "";
  const count = (word: string): number => Number(new RegExp(`(\\d+) ${word}`).exec(line)?.[1] ?? 0);
  const failed = Math.max(count("failed"), exitCode === 0 && line !== "" ? 0 : 1);
  return { passed: count("passed"), failed, skipped: count("skipped") };
}

/** Reads the closing lines of `bun test`, such as ` 9 pass`. A run that lacks them or exits with an error has failed. */
export function parseBunTally(output: string, exitCode: number): Tally {
  // A test can print the closing lines of another run, as the tests in a guest do.
  const closing = output.split(/^(?= *\d+ pass$)/m).at(-1) ?? "";
  const count = (word: string): number =>
    Number(new RegExp(`^ *(\\d+) ${word}$`, "m").exec(closing)?.[1] ?? 0);
  const isComplete = exitCode === 0 && /^ *\d+ pass$/m.test(closing);
  const failed = Math.max(count("fail"), isComplete ? 0 : 1);
  return { passed: count("pass"), failed, skipped: count("skip") };
}
