import { expect, test } from "bun:test";
import { runInProcess } from "../../cmd/cli/testing/run-in-process.ts";

/**
 * Counts the warnings on 82 jobs that are restated from public sources. A new default warning must
 * not raise the count unless it is useful (ADR-0132).
 */

const read = (name: string): Promise<string> => Bun.file(`${import.meta.dir}/${name}`).text();

/** The programs of the jobs are not part of the corpus. */
const isAboutThisMachine = (line: string): boolean => line.endsWith("[missing-path]");

/** The names of the warnings, for each schedule of the file. */
async function warningsOf(file: string): Promise<readonly (readonly [string, string[]])[]> {
  const { code, err } = await runInProcess(["validate", "-"], file, { env: ENV });
  expect([code, err]).toEqual([0, err]);
  const lines = err.split("\n").filter((line) => line !== "" && !isAboutThisMachine(line));
  const named = lines.map((line) => /: schedules?[. ]([\w-]+).* \[([a-z-]+)\]$/.exec(line));
  expect(lines.filter((_, position) => named[position] === null)).toEqual([]);
  const { schedules } = Bun.YAML.parse(file) as { readonly schedules: object };
  return Object.keys(schedules).map((job) => [
    job,
    named.flatMap((found) => (found?.[1] === job ? (found[2] ?? []) : [])),
  ]);
}

const ENV = { HOME: import.meta.dir, PATH: "/usr/bin:/bin" };

test("at most 13 of 82 public jobs get a warning", async () => {
  const crontab = await read("crontab.txt");
  const imported = await runInProcess(["schedule", "import", "--here", "-"], crontab, { env: ENV });
  // The guide's examples have a timeout.
  const timed = imported.out.replace(/^( {4}cron: .*)/gm, "$1\n    timeout: 1h");

  const jobs = [...(await warningsOf(timed)), ...(await warningsOf(await read("jobs.yaml")))];

  const warned = jobs.filter(([, names]) => names.length > 0);
  expect(jobs).toHaveLength(82);
  expect(warned.slice(13)).toEqual([]);
});
