import { expect, test } from "bun:test";
import { job } from "../../state/testing/test-cluster.ts";
import { minute, TestSchedule } from "../../state/testing/test-schedule.ts";
import { WHOLE_RUNS } from "./backfill.ts";
import { runAt } from "./runs/read-runs.ts";

const causeAt = (cluster: TestSchedule, number: number): string | undefined =>
  runAt(cluster.state, cluster.schedule, minute(number))?.cause || undefined;

test("a run has its cause, which a rerun keeps", () => {
  const cluster = new TestSchedule();
  cluster.fire(1);
  cluster.exit(1, 1);

  cluster.rerun(job(1), 2);

  expect(causeAt(cluster, 1)).toBe("time");
  expect(cluster.state.jobs.get(job(2))?.runCause).toBe("time");
});

test("a manual run keeps its cause while it is queued", () => {
  const cluster = new TestSchedule({ overlap: "replace" });
  cluster.fire(1);
  cluster.assign(1);
  cluster.fire(2, "asked");
  expect(cluster.schedule.waiting).toEqual([minute(2)]);
  cluster.finish(1, 1);

  cluster.fire(2, "waiting");

  expect(causeAt(cluster, 2)).toBe("manual");
  expect(cluster.schedule.manualWaiting).toBeUndefined();
});

test("a run of a backfill has that cause", () => {
  const cluster = new TestSchedule();
  const { id: name, revision, when, timezone, startsAt } = cluster.schedule;
  const range = { from: minute(-1), to: minute(-1), total: 1, maxParallel: 1, rerun: false };
  const plan = { when, timezone, startsAt, backfillId: "b", ...range, ...WHOLE_RUNS };
  cluster.run({ kind: "start-backfill", name, revision, plan });

  const next = { instant: minute(-1), nextAt: null, runId: job(1) };
  cluster.run({ kind: "advance-backfill", name, backfillId: "b", ...next });

  expect(causeAt(cluster, -1)).toBe("backfill");
});
