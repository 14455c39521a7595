import { expect, test } from "bun:test";
import { join } from "node:path";
import { dispatch } from "../../../cmd/cli/dispatch.ts";
import { tree } from "../../../cmd/tree.ts";
import { runsTier } from "../../support/tier.ts";
import { treeOf } from "./declaration.ts";
import { type Reading, type Recording, readingOf } from "./reading.ts";

const compressed = await Bun.file(join(import.meta.dir, "1.1.0.json.gz")).bytes();
const recording: Recording = JSON.parse(new TextDecoder().decode(Bun.gunzipSync(compressed)));
/** The lines that cover every flag come first. */
const lines = runsTier("release")
  ? recording.lines
  : recording.lines.slice(0, runsTier("ci") ? 2000 : 500);

/** A line with conflicting values can have a second mistake, and either may be reported. */
const isConflict = (reading: Reading): boolean =>
  reading.kind === "rejected" && reading.error.includes("is given twice");
const ANY_USAGE_ERROR: Reading = { kind: "rejected", error: expect.stringMatching(/^UsageError/) };

// With today's commands, a new flag or argument could make a rejected line valid.
test("with the commands of 1.1.0, every line is read or rejected as 1.1.0 did", async () => {
  const released = treeOf(recording.declaration);

  for (const { words, reading } of lines) {
    const expected = isConflict(reading) ? ANY_USAGE_ERROR : reading;
    expect([words, await readingOf(dispatch(released, words))]).toEqual([words, expected]);
  }
});

test("with today's commands, every line that 1.1.0 ran keeps its meaning", async () => {
  const accepted = lines.filter(({ reading }) => reading.kind === "run");

  expect(accepted.length).toBeGreaterThan(lines.length / 2);
  for (const { words, reading } of accepted) {
    const current = await readingOf(dispatch(tree, words));
    expect([words, withLists(current)]).toEqual([words, withLists(reading)]);
  }
});

/** A flag may become repeatable. */
function withLists(reading: Reading): object {
  if (reading.kind !== "run") return reading;
  const flags = reading.flags.map(([name, value]) => [name, ...new Set([value].flat())]);
  return { ...reading, flags };
}
