import type { Day } from "../calendar.ts";
import { awaitSuccess, createFile, IN_DOCKER, readHash, submit } from "../jobs.ts";
import { check, STORE_BYTES, type Workload, type Year } from "../year.ts";
import { USERS } from "../year-cluster.ts";

/** A week of these would overfill the stores. Each fits next to the kept data. */
const RESULT_BYTES = 0.18 * STORE_BYTES;

/** The users take turns in making a result that nobody asks to keep. Older ones make way for it. */
export function experiments(year: Year): Workload {
  let count = 0;
  const experiment = async (day: Day): Promise<void> => {
    if (year.disk.outsideBytes > 0) return;
    const user = USERS[day.number % USERS.length] ?? "ann";
    const file = createFile(year, "input", RESULT_BYTES);
    const jobId = await submit(year, user, {
      name: "experiment",
      run: "cp /world/input result",
      artifacts: ["result"],
      ...(year.cluster.setup.isRoot && day.number % 7 === 2 && IN_DOCKER),
    });
    await awaitSuccess(year, jobId);
    year.noteNewData();
    const hash = await readHash(year, user, jobId);
    check(hash === file.hash, `the new result of ${user} cannot be read: ${hash}`);
    count += 1;
  };
  return {
    name: "experiments",
    plan: (day) => [["11:00", () => experiment(day)]],
    finish: () => `${count} results were stored`,
  };
}
