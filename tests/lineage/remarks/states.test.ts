import { expect, test } from "bun:test";
import { OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { scheduleMessage } from "../../../engine/schedules/api/schedule-message.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import { scheduleStateText } from "../../../engine/ui/view/schedule-text.ts";
import { CARRY, FAILED, ScriptedLoad, STEP } from "./scripted-load.ts";

function stateOf({ cluster: { nl } }: ScriptedLoad): string {
  const schedules = [...nl.state.records(SCHEDULE).values()];
  return schedules.map((one) => scheduleStateText(scheduleMessage(one, nl.state, "names"))).join();
}

test.each([
  ["held", CARRY],
  ["completed", STEP],
])("after a repair with other work, the state is %s, with that reason", async (state, fields) => {
  const load = await ScriptedLoad.create(fields, OLDEST_LEVEL);
  load.passHours(1, { load: 1 });

  await load.rerunAsOtherWork("scratch", { load: "2" });

  expect(stateOf(load)).toBe(`${state}: load did not run as the schedule defines it`);
});

test("a note is not part of the state", async () => {
  const load = await ScriptedLoad.create({
    jobs: { write: CARRY, mirror: { ...STEP, allow_failure: true } },
  });

  load.passHours(1, { write: "1", mirror: FAILED });

  expect(load.text()).toContain("the cursor advanced although");
  expect(stateOf(load)).toBe("completed");
});
