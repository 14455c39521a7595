import type { ScheduleFiring } from "../../../engine/client/client.ts";
import type { Day } from "../calendar.ts";
import { awaitSuccess, createFile, IN_DOCKER, newJobId, removeFile } from "../jobs.ts";
import { KeptRuns } from "../kept-runs.ts";
import { Timetable } from "../timetable.ts";
import { type Appointment, check, type Workload, type Year } from "../year.ts";
import { must } from "../year-cluster.ts";

const KEPT_RUNS = 3;
const FILE_BYTES = 50_000;
const TRIAL_DAY = 22;

/** Bob's monthly invoices. His trial runs with other parameters must not displace the real ones. */
export async function invoices(year: Year): Promise<Workload> {
  const timetable = new Timetable(year, "invoices", "bob");
  const kept = new KeptRuns(year, timetable, { runs: KEPT_RUNS });
  let trials = 0;
  await timetable.apply({
    cron: "0 1 1 * *",
    keep: KEPT_RUNS,
    parameters: [{ name: "source", default: "accounts" }],
    jobs: {
      print: {
        ...(year.cluster.setup.isRoot ? IN_DOCKER : { driver: "process" }),
        volumes: ["world:/world"],
        artifacts: ["invoices.pdf"],
        run: 'cp "/world/$NL_PARAM_source" invoices.pdf',
      },
    },
  });
  createFile(year, "sample", FILE_BYTES);

  const planRun = (day: Day): Appointment => {
    const file = createFile(year, "accounts", FILE_BYTES);
    const onEnd = async (jobId: string | null, run: ScheduleFiring): Promise<void> => {
      removeFile(year, "accounts");
      check(jobId !== null, `the invoices of ${day.date} have failed: ${run.detail}`);
      await kept.add({ ...file, jobId, date: day.date, at: year.clock.now() });
    };
    return ["01:00", () => timetable.expectRun(day.at("01:00"), onEnd)];
  };
  const runTrial = async (): Promise<void> => {
    const client = year.cluster.client("bob");
    const { jobIds } = must(await client.runSchedule("invoices", newJobId(), { source: "sample" }));
    await awaitSuccess(year, jobIds[0] ?? "");
    trials += 1;
  };
  const planTrials = (): Appointment[] =>
    Array.from({ length: KEPT_RUNS }, (_, i) => [`10:1${i}`, runTrial]);
  return {
    name: "invoices",
    plan: (day) => [
      ...(day.ofMonth === 1 ? [planRun(day)] : []),
      ...(day.ofCycle === TRIAL_DAY ? planTrials() : []),
      ["23:00", () => kept.review()],
    ],
    finish: () => `${kept.summary}, ${trials} trials`,
  };
}
