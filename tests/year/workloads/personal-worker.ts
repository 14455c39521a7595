import { join } from "node:path";
import type { Day } from "../calendar.ts";
import { type Appointment, check, type Workload, type Year } from "../year.ts";

/** The days of a cycle. A CA rotation lies between them. */
const JOB_DAYS = [3, 26];

/** Dan starts a personal worker once, on another disk. It then needs no care for the whole year. */
export function personalWorker(year: Year): Workload {
  const { cluster } = year;
  let isStarted = false;
  let jobs = 0;
  const runJob = async (): Promise<void> => {
    const directory = join(cluster.directoryOf("dan"), "worker");
    if (!isStarted) await cluster.nl("dan", "worker", "up", "--yes", "--dir", directory);
    isStarted = true;
    const output = await cluster.nl("dan", "run", "--here", "--", "echo", `${jobs}`);
    check(output === `${jobs}\n`, `his job has printed ${JSON.stringify(output)}`);
    jobs += 1;
  };
  const plan = (day: Day): readonly Appointment[] =>
    year.isUpgraded(day) && JOB_DAYS.includes(day.ofCycle)
      ? [["17:00", () => year.onceDiskIsFree(runJob)]]
      : [];
  return { name: "personal worker", plan, finish: () => `${jobs} jobs` };
}
