import { expect, test } from "bun:test";
import type { Client, Schedule } from "../engine/client/client.ts";
import { ok } from "../engine/lib/result.ts";
import { sampleSchedules } from "../engine/ui/view/testing/sample-schedules.ts";
import { changeSchedule } from "./change-schedule.ts";
import { TopStore } from "./store.ts";

/** Keys act on the displayed state, so a stale row would make a second press repeat the action. */
test("a schedule's row is updated before the result of the action is displayed", async () => {
  const [before, after] = sampleSchedules();
  const schedules: Schedule[] = after === undefined ? [] : [after];
  const client: Pick<Client, "listSchedules"> = {
    listSchedules: async () => ok({ schedules, index: 1 }),
  };
  const store = new TopStore(() => {});
  store.setFetched({ schedules: before === undefined ? [] : [before] });

  const outcome = await changeSchedule(client, store, Promise.resolve(ok("paused")));

  expect(outcome).toEqual(ok("paused"));
  expect(store.ui.schedules).toEqual(schedules);
  store.stop();
});
