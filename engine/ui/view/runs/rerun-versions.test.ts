import { expect, test } from "bun:test";
import type { Dialog } from "../ui-state.ts";
import { withRunChanges } from "./rerun-versions.ts";

const DIALOG: Dialog = {
  title: "",
  facts: [],
  cli: "nl rerun a",
  effect: { kind: "rerun", jobIds: ["a"] },
  focus: "no",
};
const CHANGED = {
  schedule: "etl",
  date: "",
  changedSteps: ["load"],
  isReplaced: false,
  flowId: "",
  step: "",
};

test.each([
  [CHANGED, { kind: "rerun", jobIds: ["a"], current: true }],
  [
    { ...CHANGED, flowId: "f", step: "load" },
    { kind: "resume-flow", flowId: "f", onlyStep: "load", current: true },
  ],
  [{ ...CHANGED, flowId: "f", step: "send" }, undefined],
  [undefined, undefined],
])(
  "a rerun offers the present definition only if that of its job differs (%#)",
  (changes, other) => {
    const { effect, alternative } = withRunChanges(DIALOG, [changes]);

    const own = { ...DIALOG.effect, ...(other && { original: true }) };
    expect<unknown>([effect, alternative?.effect]).toEqual([own, other]);
  },
);

test("the dialog of a rerun in a replaced run says so", () => {
  const { warnings } = withRunChanges(DIALOG, [{ ...CHANGED, changedSteps: [], isReplaced: true }]);

  expect(warnings).toContain("a backfill has replaced this run");
});
