import { expect, test } from "bun:test";
import { type ChangePlan, omittedLines, omittedScriptLines, planChange } from "./changed.ts";

const CHANGED = ["cmd/up/waiting.ts"];
/** It imports nothing of the changed file, but starts the binary. */
const OF_CI = "tests/cluster/changed-settings.test.ts";
const OF_RELEASE = "tests/cluster/upgrade-earlier.test.ts";

const filesOf = ({ parts }: ChangePlan): readonly string[] =>
  parts.flatMap((part) => (part.kind === "files" ? part.paths() : []));

test("the dependent files of higher tiers are counted, and run when the tier is named", () => {
  const [usual, withCi] = [planChange(CHANGED, "default"), planChange(CHANGED, "ci")];

  expect(filesOf(usual)).toContain("cmd/up/waiting.test.ts");
  expect(filesOf(usual)).not.toContain(OF_CI);
  expect(usual.omitted).toEqual(
    expect.arrayContaining([OF_CI, OF_RELEASE, "tests/vm/one-machine.test.ts"]),
  );
  expect(usual.omitted.filter((path) => !filesOf(withCi).includes(path))).toEqual([
    ...withCi.omitted,
  ]);
  expect(filesOf(withCi)).toContain(OF_CI);
  expect(filesOf(withCi)).not.toContain("engine/raft/election.test.ts");
});

test("each tier with omitted files has a line with their number and the command", () => {
  expect(omittedLines([OF_CI, "tests/cluster/backup.test.ts", OF_RELEASE])).toEqual([
    "- omitted 2 dependent test files of the ci tier; to include them, run: scripts/test changed ci",
    "- omitted 1 dependent test file of the release tier; to include them, run: scripts/test changed release",
  ]);
});

test("the scripts of the release tier that guard a change, or use it as test code, are named", () => {
  expect(omittedScriptLines(["engine/raft/log.ts"]).join()).toContain("fault-seeds");
  expect(omittedScriptLines(["engine/state/apply.ts"])).toEqual([]);
  expect(omittedScriptLines(["tests/year/year.ts"]).join()).toContain("year-one-node, year-three");
  expect(omittedScriptLines(["STYLE.md"])).toEqual([]);
});
