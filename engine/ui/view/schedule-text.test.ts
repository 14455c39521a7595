import { expect, test } from "bun:test";
import { Backfill, Schedule, ScheduleFiring } from "../../../proto/gen/nl/v1/schedules.ts";
import { SCHEDULE_STATES } from "../../schedules/model/schedule-state.ts";
import { runTone } from "./runs/run-text.ts";
import { listedSchedules, nameOfSchedule } from "./schedule-selection.ts";
import {
  alertText,
  backfillText,
  firingMark,
  firingText,
  lastRun,
  scheduleStateText,
  statusMark,
} from "./schedule-text.ts";
import { INITIAL_UI } from "./ui-state.ts";

const started = (state: string, hasOwnValues?: boolean): ScheduleFiring =>
  ScheduleFiring.fromPartial({ outcome: "started", state, hasOwnValues });

test("a run with other parameter values is a schedule's last run only if there is no other", () => {
  const [regular, trial] = [started("completed"), started("failed", true)];

  const texts = [[regular, trial], [trial]].map((runs) => firingText(lastRun(runs) ?? regular));

  expect(texts).toEqual(["completed", "failed (other parameters)"]);
});

test("failed schedules are listed first, by their state", () => {
  const schedules = Object.entries({ tried: "completed", broken: "failed" }).map(([name, state]) =>
    Schedule.fromPartial({ definition: { name }, state }),
  );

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

const hasColour = ({ tone }: { readonly tone: string }): boolean =>
  ["warn", "error"].includes(tone);

test("three of the ten states have a warning colour", () => {
  const coloured = SCHEDULE_STATES.filter((state) => hasColour(statusMark(state)));

  expect(coloured).toEqual(["failed", "alerting", "held"]);
});

const remarks = { items: [{ kind: "killed-processes", message: "a note", remedy: "" }] };

test.each([
  [{ outcome: "started", state: "completed", remarks }, false],
  [{ outcome: "started", state: "completed", remarks, empty: true }, false],
  [{ outcome: "started", state: "completed", remarks, isCursorHeld: true }, true],
  [{ outcome: "started", state: "failed" }, true],
  [{ outcome: "skipped", remarks }, false],
  [{ outcome: "waiting" }, false],
  [{ outcome: "missed" }, false],
  [{ outcome: "refused" }, true],
])("the run %j has a warning colour: %p", (fields, isColoured) => {
  const run = ScheduleFiring.fromPartial(fields);

  const marks = [firingMark(run), runTone({ ...run, state: run.state ?? "" })];

  expect(marks.map(hasColour)).toEqual([isColoured, isColoured]);
});

test.each([
  [{ state: "completed" }, "completed"],
  [{ state: "failed", stateReason: "step load" }, "failed: step load"],
  [{ state: "waiting", stateReason: "for approval" }, "waiting for approval"],
])("a schedule with %j is listed as %p, without the notes of its run", (fields, text) => {
  const history = [{ ...started("completed"), remarks }];

  expect(scheduleStateText(Schedule.fromPartial({ ...fields, history }))).toBe(text);
});
