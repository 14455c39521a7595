import type { ScheduleFiring } from "../../../engine/client/client.ts";
import type { Day } from "../calendar.ts";
import { createFile, removeFile } from "../jobs.ts";
import { KeptRuns } from "../kept-runs.ts";
import { Timetable } from "../timetable.ts";
import { check, STORE_BYTES, type Workload, type Year } from "../year.ts";

/** The hour in which clocks change: it is skipped once, and repeated once. */
const TIME = "02:30";

/**
 * The size that the kept dumps would reach, as a share of all stores, in each tenth of the run. The
 * database outgrows the stores, is pruned, and outgrows them again. The second half is steady,
 * because resident memory follows the size of the files that are read.
 */
const SHARES = [0.1, 0.6, 1.4, 0.1, 0.4, 1.4, 1.4, 1.4, 1.4, 1.4];

/** Ann's nightly dump of a growing database, under `keep`. Her quota allows fewer jobs. */
export async function dumps(year: Year): Promise<Workload> {
  const keepDays = Math.min(30, Math.ceil(year.days / 4));
  const timetable = new Timetable(year, "dump", "ann");
  const kept = new KeptRuns(year, timetable, { days: keepDays });
  await timetable.apply({
    cron: "30 2 * * *",
    keep: `${keepDays}d`,
    driver: "process",
    volumes: ["world:/world"],
    artifacts: ["shop.dump"],
    run: 'cp "/world/shop-$NL_SCHEDULED_DATE" shop.dump',
  });

  const bytesPerShare = (year.cluster.setup.nodes * STORE_BYTES) / keepDays;
  year.nightlyBytesMax += Math.max(...SHARES) * bytesPerShare;
  const sizeOn = ({ number }: Day): number =>
    (SHARES[Math.floor((number / year.days) * SHARES.length)] ?? 0) * bytesPerShare;
  const planDump = (day: Day) => {
    const name = `shop-${day.date}`;
    const file = createFile(year, name, sizeOn(day));
    const onEnd = async (jobId: string | null, run: ScheduleFiring): Promise<void> => {
      removeFile(year, name);
      check(jobId !== null, `the dump of ${day.date} has failed: ${run.detail}`);
      await kept.add({ ...file, jobId, date: day.date, at: year.clock.now() });
    };
    return [TIME, () => timetable.expectRun(day.at(TIME), onEnd)] as const;
  };
  const setQuota = async (): Promise<void> => {
    await year.cluster.nl("admin", "quota", "set", "ann", "--jobs", "3", "--yes");
  };
  return {
    name: "dumps",
    plan: (day) => [
      planDump(day),
      ...(day.number === 0 ? [["09:00", setQuota] as const] : []),
      ["23:00", () => kept.review()],
    ],
    finish() {
      check(kept.lostCount > 0, "the dumps never outgrew the stores");
      return kept.summary;
    },
  };
}
