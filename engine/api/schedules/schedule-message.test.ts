import { expect, test } from "bun:test";
import type { Index, UnixMillis } from "../../model/ids.ts";
import type { Firing, Schedule } from "../../state/schedules/schedule.ts";
import { TestCluster } from "../../state/testing/test-cluster.ts";
import { scheduleMessage } from "./schedule-message.ts";

const at = (instant: number): UnixMillis => instant as UnixMillis;
const firing = (instant: number, outcome: Firing["outcome"]): Firing => ({
  instant: at(instant),
  outcome,
  detail: "",
  jobIds: [],
});

test("a schedule's runs are listed by due time, including queued runs that started late", () => {
  const history = [firing(1, "started"), firing(3, "waiting"), firing(2, "started")];
  const schedule: Schedule = {
    id: "s",
    when: { kind: "every", everyMillis: 1 },
    timezone: "UTC",
    startsAt: at(0),
    overlap: "queue",
    catchUpMax: 1,
    jitterMillis: 0,
    jobs: [],
    paused: false,
    principal: "user/alice",
    mayUseAll: false,
    revision: 1 as Index,
    updatedAt: at(0),
    nextAt: null,
    lastAt: at(3),
    createdIndex: 0 as Index,
    parameters: "",
    source: "",
    description: "",
    noSuccessForMillis: 0,
    runningForMillis: 0,
    alertFailing: false,
    waiting: [],
    running: [],
    history,
  };

  const { state } = new TestCluster({ nodes: 1 });
  for (const detail of ["names", "all"] as const) {
    const reported = scheduleMessage(schedule, state, detail).history;
    expect(reported.map(({ instant }) => instant)).toEqual([1, 2, 3]);
  }
});
