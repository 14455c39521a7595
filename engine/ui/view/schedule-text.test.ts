import { expect, test } from "bun:test";
import { Backfill, Schedule, ScheduleFiring } from "../../../proto/gen/nl/v1/schedules.ts";
import { listedSchedules, nameOfSchedule } from "./schedule-selection.ts";
import { alertText, backfillText, firingText, lastRun } from "./schedule-text.ts";
import { INITIAL_UI } from "./ui-state.ts";

const started = (state: string, hasOwnValues?: boolean): ScheduleFiring =>
  ScheduleFiring.fromPartial({ outcome: "started", state, hasOwnValues });

test("a run with other parameter values is a schedule's last run only if there is no other", () => {
  const [regular, trial] = [started("completed"), started("failed", true)];

  const texts = [[regular, trial], [trial]].map((runs) => firingText(lastRun(runs) ?? regular));

  expect(texts).toEqual(["completed", "failed (other parameters)"]);
});

test("a run with other parameter values neither causes nor hides a schedule's problem", () => {
  const schedules = Object.entries({
    tried: [started("completed"), started("failed", true)],
    broken: [started("failed"), started("completed", true)],
  }).map(([name, history]) => Schedule.fromPartial({ definition: { name }, history }));

  const listed = listedSchedules({ ...INITIAL_UI, schedules });

  expect(listed.map(nameOfSchedule)).toEqual(["broken", "tried"]);
});

test.each([
  ["unknown-secret gone", "secret gone does not exist"],
  ["secret-of-others db", "the schedule's owner is not allowed to use secret db"],
  ["over-quota", "the quota of unfinished jobs is reached"],
  ["user/over-quota may not submit jobs any more", "user/over-quota may not submit jobs any more"],
])("the stored reason %p is shown as a sentence", (detail, sentence) => {
  const texts = [
    firingText(ScheduleFiring.fromPartial({ outcome: "refused", detail })),
    backfillText(Backfill.fromPartial({ state: "stopped", detail })),
    alertText({ schedule: "etl", detail: `the run was refused: ${detail}` }),
  ];

  for (const text of texts) expect(text).toEndWith(`: ${sentence}`);
});
