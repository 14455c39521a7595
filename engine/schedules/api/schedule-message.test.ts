import { expect, test } from "bun:test";
import { minute, TestSchedule } from "../../state/testing/test-schedule.ts";
import { outlineMessage, scheduleMessage } from "./schedule-message.ts";

test("a schedule's runs are listed by due time, including queued runs that started late", () => {
  const cluster = new TestSchedule({ overlap: "queue" });
  for (const number of [1, 2, 3]) cluster.fire(number);
  cluster.exit(1);
  cluster.fire(2, "waiting");

  const { history } = scheduleMessage(cluster.schedule, cluster.state, "names");

  expect(history.map(({ instant }) => instant)).toEqual([1, 2, 3].map(minute));
});

test("an outline has the definition and the owner of a listed schedule, but not its jobs or runs", () => {
  const cluster = new TestSchedule({});
  cluster.fire(1);
  const { definition, principal, updatedAt } = scheduleMessage(
    cluster.schedule,
    cluster.state,
    "names",
  );

  const outline = outlineMessage(cluster.schedule);

  expect(outline).toMatchObject({
    definition: { ...definition, jobs: [] },
    principal,
    updatedAt,
    history: [],
  });
});
