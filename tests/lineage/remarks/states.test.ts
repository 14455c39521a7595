import { expect, test } from "bun:test";
import { OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { scheduleMessage } from "../../../engine/schedules/api/schedule-message.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import { scheduleStateText } from "../../../engine/ui/view/schedule-text.ts";
import { CARRY, ScriptedLoad, STEP } from "./scripted-load.ts";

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
  const load = await ScriptedLoad.create(CARRY);
  load.passHours(1, { load: "1" });

  load.passHours(1, { load: "null" });

  expect(load.text()).toContain("replaced the cursor");
  expect(stateOf(load)).toBe("completed");
});
