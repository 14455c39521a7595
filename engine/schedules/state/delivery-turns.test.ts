import { expect, test } from "bun:test";
import { OLDEST_LEVEL } from "../../model/feature-level.ts";
import type { JobId } from "../../model/ids.ts";
import { blockedBy } from "../../scheduler/blocked-by.ts";
import { RUNNING_FLOW } from "../../state/flows/flow.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { job } from "../../state/testing/test-cluster.ts";
import { putNightly, scheduledJob, TestSchedule } from "../../state/testing/test-schedule.ts";
import type { ScheduleSpec } from "./schedule.ts";

const HOOK = { when: { kind: "none" }, webhook: { verify: "bearer", secret: "hook" } } as const;

class Hooked extends TestSchedule {
  constructor(change: Partial<ScheduleSpec> = {}, level?: number) {
    super({ ...HOOK, ...change }, level);
  }

  deliver(...numbers: readonly number[]): void {
    const { id: name, revision } = this.schedule;
    const delivery = { name, revision, body: new Uint8Array(), cause: "webhook" } as const;
    for (const number of numbers)
      this.run({ kind: "start-delivery", runId: job(number), ...delivery });
  }

  reasons(...ids: readonly JobId[]): readonly unknown[] {
    return ids.map((id) => this.state.jobs.get(id)?.reason);
  }
}

test("deliveries run in their order, whatever becomes of the earlier ones", () => {
  const cluster = new Hooked();

  cluster.deliver(1, 2, 3, 4);
  const why = blockedBy(cluster.state, cluster.job(2));
  cluster.cancel(2);
  cluster.run({ kind: "hold-job", jobId: job(4) });
  cluster.run({ kind: "release-job", jobId: job(4) });
  const before = cluster.reasons(job(1), job(3), job(4));
  cluster.exit(1, 1);

  expect(why).toBe(`waits for test (${job(1)}), an earlier run of its schedule`);
  expect(before).toEqual(["queued", "blocked", "blocked"]);
  expect(cluster.reasons(job(3), job(4))).toEqual(["queued", "blocked"]);
});

test("a flow waits for every step of the earlier run, and its timeout begins with its turn", () => {
  const jobs = ["a", "b"].map((name) => scheduledJob({ name, flowTimeoutMillis: 5_000 }));
  const cluster = new Hooked({ jobs });
  const second = [elementId(job(2), 0), elementId(job(2), 1)];
  const deadline = () => cluster.state.records(RUNNING_FLOW).get(job(2))?.progress?.deadline;
  const end = (step: number) => cluster.run({ kind: "cancel-job", jobId: elementId(job(1), step) });

  cluster.deliver(1, 2);
  end(0);
  const before = [...cluster.reasons(...second), deadline()];
  cluster.wait(60_000);
  end(1);

  expect(before).toEqual(["blocked", "blocked", null]);
  expect([...cluster.reasons(...second), deadline()]).toEqual([
    "queued",
    "queued",
    cluster.now + 5_000,
  ]);
});

test("overlap: allow starts them together, also those that were waiting", () => {
  const cluster = new Hooked();
  cluster.deliver(1, 2);

  cluster.run(putNightly({ ...HOOK, overlap: "allow" }));
  cluster.deliver(3);

  expect(cluster.reasons(job(1), job(2), job(3))).toEqual(["queued", "queued", "queued"]);
});

test("concurrency decides alone", () => {
  const concurrency = { key: "deploy", overlap: "replace" } as const;
  const cluster = new Hooked({ jobs: [scheduledJob({ concurrency })] });

  cluster.deliver(1, 2);

  expect([cluster.job(1).state, cluster.job(2).reason]).toEqual(["cancelled", "queued"]);
});

test("a schedule of 1.6.0 keeps starting them together", () => {
  const cluster = new Hooked({}, OLDEST_LEVEL);

  cluster.deliver(1, 2);
  cluster.upgrade();
  cluster.deliver(3);

  expect(cluster.reasons(job(2), job(3))).toEqual(["queued", "queued"]);
  expect(cluster.schedule.overlap).toBe("allow");
});
