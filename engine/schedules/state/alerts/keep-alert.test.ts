import { expect, test } from "bun:test";
import { parseJobSpec } from "../../../documents/jobs/parse-job-spec.ts";
import type { BlobId } from "../../../model/blobs/blob-id.ts";
import { noChanges } from "../../../model/blobs/blob-sync.ts";
import { NOTIFICATION, storedContent } from "../../../state/notifications/notification.ts";
import { blobId } from "../../../state/testing/stored-data.ts";
import { node } from "../../../state/testing/test-cluster.ts";
import { minute, scheduledJob, TestSchedule } from "../../../state/testing/test-schedule.ts";
import { reviewSchedule } from "../../leader/due-alerts.ts";
import { SCHEDULE } from "../schedule.ts";
import { healthOf } from "./schedule-health.ts";

const parsed = parseJobSpec({ name: "dump", run: "true", notify: "command", artifacts: ["*"] });
const SPEC = parsed.ok ? parsed.value : expect.unreachable();

const messages = ({ state }: TestSchedule): readonly string[] =>
  [...state.records(NOTIFICATION).values()].flatMap((notification) => {
    const subject = storedContent(notification)?.subject;
    return subject?.kind === "alert" ? [`${subject.alert.kind} ${subject.alert.state}`] : [];
  });

function reviewAt(cluster: TestSchedule, number: number): void {
  cluster.now = minute(number);
  const { state: view, schedule, now } = cluster;
  const review = reviewSchedule(
    { view, schedule, health: healthOf(view, "nightly", now), now },
    now,
  );
  if (review) cluster.run({ kind: "set-alerts", reviews: [review], seenIndex: view.appliedIndex });
}

const DAY = 24 * 60;
const trim = (cluster: TestSchedule, detail: string, lostIds: readonly BlobId[] = []): void => {
  const counts = { heldCount: 0, replicatedCount: 1_000 };
  const lists = { redundant: [], copied: [], trimmed: lostIds, heldBack: [] };
  const keepNotes = [{ schedule: "nightly", detail, lostIds }];
  cluster.run({ kind: "trim-blobs", nodeId: node(1), ...counts, ...lists, keepNotes });
};

/** Three runs, each with files on n1. */
function withRuns(): TestSchedule {
  const cluster = new TestSchedule({ jobs: [scheduledJob(SPEC)] });
  for (const number of [1, 2, 3]) {
    cluster.now = minute(number);
    cluster.fire(number);
    cluster.assign(number);
    cluster.finish(number, 0);
    const blobs = [{ id: blobId(number), sizeBytes: 100, content: "files" }] as const;
    const sealed = [{ attemptId: cluster.newest(number).id, blobs }];
    cluster.run({ kind: "record-blobs", ...noChanges(node(1)), sealed });
  }
  return cluster;
}

test("sends one message for the risk and one for the first deletion", () => {
  const cluster = withRuns();

  trim(cluster, "risk");
  trim(cluster, "risk");
  trim(cluster, "not carried out", [blobId(9)]);
  const early = messages(cluster);
  trim(cluster, "first", [blobId(1)]);
  trim(cluster, "second", [blobId(2)]);
  trim(cluster, "risk");

  expect([early, messages(cluster)]).toEqual([["keep firing"], ["keep firing", "keep firing"]]);
  expect(healthOf(cluster.state, "nightly", cluster.now).alerts).toMatchObject([
    { kind: "keep", detail: "second" },
  ]);
});

test("reports a deletion on a later day, although the alert has not ended", () => {
  const cluster = withRuns();
  trim(cluster, "first", [blobId(1)]);
  reviewAt(cluster, DAY / 2);
  trim(cluster, "on the same day", [blobId(2)]);
  const early = messages(cluster);

  reviewAt(cluster, DAY - 30);
  trim(cluster, "in the next night", [blobId(3)]);

  expect([early, messages(cluster)]).toEqual([["keep firing"], ["keep firing", "keep firing"]]);
});

test("continues while the schedule is paused", () => {
  const cluster = withRuns();
  trim(cluster, "risk");

  cluster.run({ kind: "pause-schedule", name: "nightly", paused: true, mayChangeAny: false });
  reviewAt(cluster, DAY);

  expect(cluster.state.records(SCHEDULE).get("nightly")?.paused).toBe(true);
  expect(messages(cluster)).toEqual(["keep firing"]);
});

test("ends after a week without risk or deletion, and the next one reports a deletion again", () => {
  const cluster = withRuns();
  trim(cluster, "first", [blobId(1)]);
  reviewAt(cluster, 3 * DAY);
  trim(cluster, "risk");

  reviewAt(cluster, 10 * DAY - 1);
  const early = messages(cluster);
  reviewAt(cluster, 10 * DAY + 1);
  trim(cluster, "risk");
  trim(cluster, "second", [blobId(2)]);

  expect(early).toEqual(["keep firing"]);
  expect(messages(cluster).slice(1)).toEqual(["keep resolved", "keep firing", "keep firing"]);
});
