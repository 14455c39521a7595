import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { Day } from "../calendar.ts";
import { awaitJob, awaitSuccess, IN_DOCKER, submit, USER_CACHE, withBystander } from "../jobs.ts";
import { type Appointment, check, type Workload, type Year } from "../year.ts";
import { MIB, MIN_FREE_BYTES } from "../year-disk.ts";

const SPILL_DAY = 18;
const CACHE_DAY = 19;
const SAMPLE_MILLIS = 20;

/** Writes to descriptor 3 at up to 40 MiB/s, until the disk is full. */
const WRITE = `while head -c ${4 * MIB} /dev/zero >&3; do sleep 0.1; done`;

/** Dan's jobs write without end: to a file without a name, and to `user-cache`. */
export function runawayJobs(year: Year): Workload {
  let stopped = 0;
  /** It must be stopped before the other jobs lose output. */
  const runAway = async (fields: Partial<JobSpec> & { readonly run: string }): Promise<void> => {
    let leastBytes = Infinity;
    const sample = setInterval(() => {
      leastBytes = Math.min(leastBytes, year.disk.freeBytes);
    }, SAMPLE_MILLIS);
    year.squeezedOn = year.today.number;
    try {
      const job = await awaitJob(year, await submit(year, "dan", { name: "runaway", ...fields }));
      const left = `${Math.floor(leastBytes / MIB)} MiB`;
      check(leastBytes > MIN_FREE_BYTES / 4, `a job filled the disk until ${left} were free`);
      check(
        /disk/.test(job.detail),
        `a runaway job ${job.state} without naming the disk: ${job.detail}`,
      );
      stopped += 1;
    } finally {
      clearInterval(sample);
    }
  };
  const spill = async ({ cycle }: Day): Promise<void> => {
    const driver = year.cluster.setup.isRoot && cycle % 2 === 1 && IN_DOCKER;
    const run = `exec 3>/tmp/spill; rm /tmp/spill; ${WRITE}`;
    await withBystander(year, () => runAway({ ...driver, env: { TMPDIR: "/tmp" }, run }));
    await year.cluster.awaitAll("ready");
  };
  /** nl deletes nothing there. The owner's job prunes it, although the disk is low. */
  const overfillCache = async ({ date }: Day): Promise<void> => {
    await withBystander(year, async () => {
      const run = `echo ${date} >/cache/cursor; exec 3>/cache/packages; ${WRITE}`;
      await runAway({ volumes: [USER_CACHE], run });
      const prune = `grep -x ${date} /cache/cursor; test -s /cache/packages; rm /cache/packages`;
      const jobId = await submit(year, "dan", { name: "prune", volumes: [USER_CACHE], run: prune });
      await awaitSuccess(year, jobId);
    });
    await year.cluster.awaitAll("ready");
  };

  const plan = (day: Day): readonly Appointment[] => {
    if (day.ofCycle === SPILL_DAY) return [["14:00", () => spill(day)]];
    return day.ofCycle === CACHE_DAY ? [["14:00", () => overfillCache(day)]] : [];
  };
  return {
    name: "runaway jobs",
    plan,
    finish: () => `${stopped} were stopped, and no other job`,
  };
}
