import { expect, test } from "bun:test";
import type { SessionEvents as WireEvents } from "../../../proto/gen/nl/v1/task_host.ts";
import { ok } from "../../lib/result.ts";
import type { AttemptId, Index } from "../../model/ids.ts";
import { NOTHING_RAN } from "../../model/jobs/run-facts.ts";
import type { TaskStatus } from "../../platform/task-host.ts";
import { SessionEvents } from "./session-events.ts";

const status = (id: string, phase: TaskStatus["phase"]): TaskStatus => ({
  ...NOTHING_RAN,
  attemptId: id as AttemptId,
  fence: 1 as Index,
  phase,
});

/** The batches up to and including the first one with a reply. */
function untilReply(add: (events: SessionEvents) => void): Promise<readonly WireEvents[]> {
  const batches: WireEvents[] = [];
  return new Promise((resolve) => {
    const write = (batch: WireEvents, done: () => void): void => {
      batches.push(batch);
      if (batch.replies.length > 0) resolve(batches);
      else setImmediate(done);
    };
    add(new SessionEvents(write));
  });
}

test("deferred events are sent in one batch, with the latest status of each task", async () => {
  const batches = await untilReply((events) => {
    events.addStatus(status("a.1", "preparing"), false);
    events.addReply(1, ok(undefined), false);
    events.addStatus(status("a.1", "running"), false);
  });

  expect(batches).toMatchObject([{ statuses: [{ phase: "running" }], replies: [{ id: 1 }] }]);
});

test("a long list is split, and neither its end nor a reply overtakes a task", async () => {
  const tasks = Array.from({ length: 1_200 }, (_, i) => status(`job${i}.1`, "running"));

  const batches = await untilReply((events) => {
    events.addList(tasks);
    events.addReply(1, ok(undefined), true);
  });

  const statuses = batches.flatMap((batch) => batch.statuses);
  expect(batches).toHaveLength(3);
  expect(statuses.findIndex(({ snapshotDone }) => snapshotDone)).toBe(tasks.length);
});
