import { expect, test } from "bun:test";
import type { Index, UnixMillis } from "../../../model/ids.ts";
import { remark } from "../../model/run-remarks.ts";
import { outcomeOf, reasonOf } from "./run-outcome.ts";
import { blankRun, type ScheduledRun } from "./scheduled-run.ts";

const BLANK = blankRun({ id: "load", createdIndex: 1 as Index }, 1 as UnixMillis);
const CHANGED = remark("changed-step", "load");

const CASES: readonly [Partial<ScheduledRun>, string | undefined, string | undefined][] = [
  [{ state: "completed" }, "completed", undefined],
  [{ state: "completed", remarks: [remark("killed-processes")] }, "completed", undefined],
  [{ state: "completed", heldBy: CHANGED }, "held", "changed-step"],
  [{ state: "completed", isCursorHeld: true, remarks: [CHANGED] }, "held", "changed-step"],
  [{ state: "completed", isEmpty: true }, "empty", undefined],
  [{ state: "skipped", isEmpty: true }, "empty", "skipped"],
  [{ state: "failed" }, "failed", "failed"],
  [{ state: "cancelled" }, "failed", "cancelled"],
  [{ state: "refused" }, "failed", "refused"],
  [{ state: "skipped" }, "skipped", "skipped"],
  [{ state: "missed" }, "skipped", "missed"],
  [{ state: "running" }, undefined, undefined],
  [{ state: "running", standing: "failed" }, "failed", undefined],
  [{ state: "unknown" }, undefined, undefined],
];

test.each(CASES)("the record %j has the outcome %s and the reason %s", (fields, outcome, kind) => {
  const run = { ...BLANK, ...fields };

  expect([outcomeOf(run), reasonOf(run)?.kind]).toEqual([outcome, kind] as never);
});
