/** Reads the output of `bun test` and adds up the results of `scripts/test`. */

export type Tally = {
  readonly passed: number;
  readonly failed: number;
  /** Failed, then passed when their file was rerun alone. Never counted as passed. */
  readonly flaky: number;
  readonly skipped: number;
};

export const EMPTY_TALLY: Tally = { passed: 0, failed: 0, flaky: 0, skipped: 0 };

export const addTallies = (a: Tally, b: Tally): Tally => ({
  passed: a.passed + b.passed,
  failed: a.failed + b.failed,
  flaky: a.flaky + b.flaky,
  skipped: a.skipped + b.skipped,
});

export function formatTally({ passed, failed, flaky, skipped }: Tally): string {
  const ifAny = (count: number, word: string) => (count > 0 ? `, ${count} ${word}` : "");
  return `${passed} passed, ${failed} failed${ifAny(skipped, "skipped")}${ifAny(flaky, "flaky")}`;
}

/** Reads the last line that `formatTally` wrote. A run that lacks it or exits with an error has failed. */
export function parseClosingLine(output: string, exitCode: number): Tally {
  const line = output.match(/^\d+ passed, \d+ failed.*$/gm)?.at(-1) ?? "";
  const count = (word: string) => Number(new RegExp(`(\\d+) ${word}`).exec(line)?.[1] ?? 0);
  const failed = Math.max(count("failed"), exitCode === 0 && line !== "" ? 0 : 1);
  return { passed: count("passed"), failed, flaky: count("flaky"), skipped: count("skipped") };
}

/** From the closing lines of `bun test`: ` 9 pass`, ` 1 skip`, ` 0 fail`. */
export function parseTally(output: string): Tally {
  // A test can print the closing lines of another run, as the tests in a guest do.
  const closing = output.split(/^(?= *\d+ pass$)/m).at(-1) ?? "";
  const count = (word: string) =>
    Number(new RegExp(`^ *(\\d+) ${word}$`, "m").exec(closing)?.[1] ?? 0);
  return { passed: count("pass"), failed: count("fail"), flaky: 0, skipped: count("skip") };
}

/** `bun test --dots` prints a dot for each finished test, and the static checks a line each. */
export const countFinished = (output: string): number =>
  (output.match(/^\.+$|^[✓✗]/gm) ?? []).join("").length;

/**
 * The files with a failed test. Empty if the run was incomplete (it was killed, or a file did not
 * load), because rerunning only the other files would hide that.
 */
export function parseFailedFiles(output: string): readonly string[] {
  const isComplete = /^Ran \d+ tests? across/m.test(output) && !/^ *\d+ errors?$/m.test(output);
  if (!isComplete) return [];
  const failed = new Set<string>();
  let file = "";
  for (const line of output.split("\n")) {
    file = /^(\S+\.test\.tsx?):$/.exec(line)?.[1] ?? file;
    if (line.startsWith("(fail)") && file !== "") failed.add(file);
  }
  return [...failed];
}

export type FlakePolicy = {
  readonly isCi: boolean;
  /** Test file → why it is known to be flaky (`tests/flaky.json`). */
  readonly known: Readonly<Record<string, string>>;
};

/** The result of a run whose failed `files` all passed when rerun. CI accepts only known ones. */
export function countAsFlaky(
  first: Tally,
  files: readonly string[],
  { isCi, known }: FlakePolicy,
): { readonly tally: Tally; readonly lines: readonly string[] } {
  const isAccepted = !isCi || files.every((file) => file in known);
  return {
    tally: { ...first, failed: isAccepted ? 0 : first.failed, flaky: first.failed },
    lines: files.map((file) => `! flaky: ${file} (${known[file] ?? "not in tests/flaky.json"})`),
  };
}
