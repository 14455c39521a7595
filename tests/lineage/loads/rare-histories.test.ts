import { expect, test } from "bun:test";
import { rerunJob } from "../../../engine/api/reruns/rerun-job.ts";
import { backfillSchedule } from "../../../engine/schedules/api/backfill-schedule.ts";
import { runSchedule } from "../../../engine/schedules/api/change-schedule.ts";
import { BackfillScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import { ALICE } from "../api-cluster.ts";
import { DAY, HOUR } from "../weeks/definition.ts";
import { FRIDAYS, ZONE } from "./calendar.ts";
import { LoadCluster, successOf, type Task } from "./load-cluster.ts";

/** Histories that the random ones reach too seldom, or never. */

const READ = { result: "cursor.json", carry: true, empty_on_exit: 99 };
const FORK = { read: READ, x: { after: "read" }, y: { after: "read" } };

const timestamp = (at: number): string => `${new Date(at).toISOString().slice(0, 19)}Z`;

/**
 * Starts at 21:10 in Paris, two days before the clocks go back. The tasks exit with `codes` in turn,
 * and then with 0. A cursor is the number of its task.
 */
async function createLoad(fields: object, codes: readonly number[] = []) {
  const [tasks, alerts]: [Task[], string[]] = [[], []];
  const cluster = new LoadCluster({
    seed: 1,
    startAt: FRIDAYS[1] ?? 0,
    settings: {},
    listItems: () => [],
    run(task) {
      const exitCode = codes[tasks.push(task) - 1] ?? 0;
      return {
        exitCode,
        ...(task.carry && exitCode === 0 && { carriedResult: `${tasks.length}` }),
      };
    },
    onMessage: (one) => one.kind === "alert" && alerts.push(one.alert.state),
  });
  const common = { cron: "0 22 * * *", timezone: ZONE, notify: "command" };
  await cluster.apply("load", { ...common, defaults: { run: "true" }, jobs: FORK, ...fields });
  const pass = (hours: number): void => {
    for (let count = 0; count < 4 * hours; count++) {
      cluster.nl.wait(HOUR / 4);
      cluster.settle();
    }
  };
  const rerun = async (number: number): Promise<void> => {
    const ids = { jobId: tasks[number - 1]?.jobId ?? "", newJobId: cluster.newId() };
    successOf(
      await rerunJob(cluster.context, ALICE, { ...ids, spec: undefined, onlyFailed: false }),
    );
    cluster.settle();
  };
  return {
    cluster,
    tasks,
    alerts,
    pass,
    rerun,
    cursor: () => cluster.status("load").carried?.value,
  };
}

test("the cursor stays if only one of two sinks has followed a second read", async () => {
  const { pass, rerun, cursor } = await createLoad({}, [0, 0, 1]);
  pass(1);

  await rerun(1);
  await rerun(3);
  const before = cursor();
  await rerun(2);

  expect([before, cursor()]).toEqual([undefined, "4"]);
});

test("a read that computes lost files again does not provide the cursor", async () => {
  const { cluster, tasks, pass, cursor } = await createLoad({});
  cluster.jobsLeft = 2;
  pass(1);

  cluster.loseFiles();
  cluster.jobsLeft = 2;
  pass(1);

  expect(tasks[2]?.name).toBe("read");
  expect([undefined, "1"]).toContain(cursor());
});

test("a read that a restore repeats between two sinks keeps its first result", async () => {
  const { cluster, tasks, pass, cursor } = await createLoad({});
  cluster.jobsLeft = 2;
  pass(1);

  cluster.backUp()();
  cluster.jobsLeft = Number.POSITIVE_INFINITY;
  pass(1);

  expect(tasks.map(({ carry }) => carry)).toEqual([true, false, true, false]);
  expect(cursor()).toBe("1");
});

test("the backfill of a missed time does not continue from a run with parameters", async () => {
  const fields = { parameters: [{ name: "target", default: "main" }], jobs: { read: READ } };
  const { cluster, tasks, pass } = await createLoad(fields);
  pass(1);
  const run = { name: "load", jobId: cluster.newId(), parameters: { target: "scratch" } };
  successOf(await runSchedule(cluster.context, ALICE, run));
  pass(1);
  const [from, to] = [timestamp(cluster.nl.now), timestamp(cluster.nl.now + DAY)];
  cluster.nl.wait(2 * DAY);
  pass(1);

  const range = { name: "load", from, to, backfillId: cluster.newId() };
  successOf(
    await backfillSchedule(cluster.context, ALICE, BackfillScheduleRequest.fromPartial(range)),
  );
  pass(1);

  expect(tasks.map(({ env }) => env["NL_PREVIOUS_RESULT"])).toEqual([undefined, "1", "1", "1"]);
});

test("a poll that finds work in a rerun does not complete the run without its sinks", async () => {
  const { cluster, pass, rerun, cursor } = await createLoad({}, [99]);
  pass(1);

  await rerun(1);

  expect([cursor(), (await cluster.get("load")).lastSuccessAt]).toEqual([undefined, 0]);
});

test("the repair of an earlier run of the day does not end the alert done_by", async () => {
  const fields = { cron: "0 2,4 * * *", alert: { done_by: "07:00" }, jobs: { load: {} } };
  const { alerts, pass, rerun } = await createLoad(fields, [1, 1]);
  pass(11);

  await rerun(1);
  const before = [...alerts];
  await rerun(2);

  expect([before, alerts]).toEqual([["firing"], ["firing", "resolved"]]);
});

test.each([
  [[0, 0, 0, 1], ["firing"]],
  [[0, 0, 1, 0], []],
])("a deadline covers the 25th hour of a day (exit codes %j)", async (codes, expected) => {
  const fields = { cron: "30 4,6 * * *", alert: { done_by: "07:00" }, jobs: { load: {} } };
  const { alerts, pass } = await createLoad(fields, codes);

  pass(36);

  expect(alerts).toEqual(expected);
});
