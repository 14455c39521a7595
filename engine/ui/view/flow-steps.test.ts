import { expect, test } from "bun:test";
import { FlowStep } from "../../../proto/gen/nl/v1/flows.ts";
import { stepRows } from "./flow-steps.ts";

test.each([
  ["queued", ["n2 is down"]],
  ["blocked", []],
])("a step that is %s has the notes %j", (reason, notes) => {
  const step = FlowStep.fromPartial({
    job: { state: "pending", reason, waitingFor: "n2 is down" },
  });

  expect(stepRows([step], 0)[0]?.notes).toEqual(notes);
});
