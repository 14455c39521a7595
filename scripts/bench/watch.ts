import { closeSync, mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { copyChanges } from "../../engine/task-host/deprecated/copy-changes.ts";
import { listMatches } from "../../engine/task-host/deprecated/sort-matches.ts";
import { createInotify } from "../../engine/task-host/libc.ts";
import type { Lab } from "./lab/lab.ts";
import { median, millis, table } from "./lab/statistics.ts";
import type { BenchOptions } from "./options.ts";

const FILES = Number(process.env["NL_BENCH_FILES"] ?? 100_000);
const WRITTEN = 100;
const RATIO_MAX = 1.05;
const STEP = `for i in $(seq ${WRITTEN}); do echo $$ >0/$i; done`;

/**
 * The CPU time that inotify adds to a `here` step in a large directory. It measures the two searches
 * and the command. The rest of a step takes the same time either way, so this ratio is an upper bound.
 */
export async function benchWatch(lab: Lab, { rounds }: BenchOptions): Promise<void> {
  const rows = [["directories", "CPU without a watch, ms", "with a watch", "median ratio"]];
  let worst = 0;
  for (const directories of [1, 1_000]) {
    const here = createFiles(lab, directories);
    const pairs: (readonly [number, number])[] = [];
    await stepMillis(lab, here, false);
    for (let round = 0; round < rounds; round++) {
      const isWatchedFirst = round % 2 === 0;
      const first = await stepMillis(lab, here, isWatchedFirst);
      const second = await stepMillis(lab, here, !isWatchedFirst);
      pairs.push(isWatchedFirst ? [second, first] : [first, second]);
    }
    const ratio = median(pairs.map(([plain, watched]) => watched / plain));
    const times = ([0, 1] as const).map((side) => millis(median(pairs.map((pair) => pair[side]))));
    rows.push([`${directories}`, ...times, ratio.toFixed(3)]);
    worst = Math.max(worst, ratio);
  }
  console.log(table(rows));
  if (worst > RATIO_MAX) throw new Error(`a watched step takes over ${RATIO_MAX} times as long`);
}

function createFiles(lab: Lab, directories: number): string {
  const here = mkdtempSync(join(lab.directory, "here-"));
  for (let name = 0; name < directories; name++) mkdirSync(join(here, `${name}`));
  for (let name = 0; name < FILES; name++)
    writeFileSync(`${here}/${name % directories}/${name}`, "");
  return here;
}

async function stepMillis(lab: Lab, here: string, isWatched: boolean): Promise<number> {
  const target = mkdtempSync(join(lab.directory, "copy-"));
  const limits = { limitBytes: 2 ** 30, minFreeBytes: 0, onProgress: () => undefined };
  Bun.gc(true);
  const start = process.cpuUsage();
  const watch = isWatched ? createInotify() : null;
  if (isWatched && watch === null) throw new Error("this account has no inotify instance left");
  const search = { here, patterns: ["*/*"], sealed: [], watch };
  const before = await listMatches(search, () => undefined);
  const { resourceUsage } = Bun.spawnSync(["sh", "-ec", STEP], { cwd: here });
  await copyChanges({ ...search, ...limits, before, target });
  if (watch !== null) closeSync(watch);
  const { user, system } = process.cpuUsage(start);
  return (user + system + Number(resourceUsage.cpuTime.total)) / 1_000;
}
