import { expect, test } from "bun:test";
import { ok } from "../../engine/lib/result.ts";
import { FlowInfo } from "../../proto/gen/nl/v1/flows.ts";
import { laterRunNote } from "./flow-lines.ts";

const DAY_MILLIS = 86_400_000;

const run = (id: string, day: number, change: Partial<FlowInfo> = {}): FlowInfo =>
  FlowInfo.fromPartial({ id, principal: "user/ann", scheduledAt: day * DAY_MILLIS, ...change });

test("the note on a later run names neither a trial of a step nor another user's flow", async () => {
  const backfilled = run("backfilled", 1);
  const flows = [
    backfilled,
    run("trial", 2, { isStepTrial: true }),
    run("foreign", 2, { principal: "user/bob" }),
    run("regular", 2),
  ];

  const note = await laterRunNote({ listFlows: async () => ok({ flows, index: 1 }) }, backfilled);

  expect(note).toEndWith(" is regular\n");
});
