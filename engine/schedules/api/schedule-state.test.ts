import { expect, test } from "bun:test";
import { RecordedSchedule } from "../../state/testing/recorded-schedule.ts";
import { job, node } from "../../state/testing/test-cluster.ts";
import { scheduledJob } from "../../state/testing/test-schedule.ts";
import { scheduleState } from "./schedule-state.ts";

function stateOf({ state: view, schedule }: RecordedSchedule): string {
  const { state, reason } = scheduleState(view, schedule);
  return `${state} ${reason}`.trim();
}

const pause = (cluster: RecordedSchedule) =>
  cluster.run({ kind: "pause-schedule", name: "nightly", paused: true, mayChangeAny: true });

function raiseAlert(cluster: RecordedSchedule): void {
  const keepNotes = [{ schedule: "nightly", detail: "keep is at risk", lostIds: [] }];
  const lists = { redundant: [], copied: [], trimmed: [], heldBack: [], keepNotes };
  cluster.run({ kind: "trim-blobs", nodeId: node(1), heldCount: 0, replicatedCount: 0, ...lists });
}

test("each state hides those after it", () => {
  const cluster = new RecordedSchedule();
  const changes = [
    () => {},
    () => cluster.pass(1),
    () => cluster.fire(2),
    () => pause(cluster),
    () => cluster.assign(2),
    () => raiseAlert(cluster),
    () => cluster.report(2, { end: "exited", exitCode: 1 }),
  ];

  const states = changes.map((change) => {
    change();
    return stateOf(cluster);
  });

  expect(states).toEqual([
    "new",
    "completed",
    "waiting to start a job",
    "waiting to start a job",
    "running",
    "alerting keep",
    "failed alerts: keep",
  ]);
});

test("a pause hides a success, but not a failure", () => {
  const states = [0, 1].map((exitCode) => {
    const cluster = new RecordedSchedule();
    cluster.pass(1, exitCode);
    pause(cluster);
    return stateOf(cluster);
  });

  expect(states).toEqual(["paused", "failed"]);
});

test("a failure stands while the next run blocks later times, and ends with its success", () => {
  const cluster = new RecordedSchedule();
  cluster.pass(1, 1);

  cluster.fire(2);
  cluster.assign(2);
  for (let number = 3; number < 20; number++) cluster.fire(number);
  expect(stateOf(cluster)).toBe("failed");

  cluster.report(2, { end: "exited", exitCode: 0 });
  expect(stateOf(cluster)).toBe(`skipped ${job(2)} was still active`);
});

test("a repair is the reason of a success", () => {
  const cluster = new RecordedSchedule();
  cluster.pass(1, 1);

  cluster.backfill(1, 101);

  expect(stateOf(cluster)).toBe("completed repaired");
});

test("a cancelled run is a failure until the next one starts", () => {
  const cluster = new RecordedSchedule();
  cluster.fire(1);

  cluster.run({ kind: "cancel-job", jobId: job(1) });
  expect(stateOf(cluster)).toBe("failed cancelled");

  cluster.fire(2);
  expect(stateOf(cluster)).toStartWith("waiting");
});

test("a cancelled run does not end a failure", () => {
  const cluster = new RecordedSchedule();
  cluster.pass(1, 1);
  cluster.fire(2);
  cluster.run({ kind: "cancel-job", jobId: job(2) });

  cluster.fire(3);

  expect(stateOf(cluster)).toBe("failed");
});

test("an empty run ends a failure", () => {
  const cluster = new RecordedSchedule({ jobs: [scheduledJob({ emptyOnExit: 99 })] });
  cluster.pass(1, 1);

  cluster.pass(2, 99);

  expect(stateOf(cluster)).toBe("empty");
});
