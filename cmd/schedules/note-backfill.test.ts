import { expect, test } from "bun:test";
import { clockNotes } from "./note-backfill.ts";

const step = (name: string, ...command: string[]) => ({ name, spec: { command, after: [] } });

test.each([
  ["touch out/$(date -d yesterday +%F)", true],
  ["day=`TZ=UTC /bin/date +%F`; load $day", true],
  ["cd out && date >stamp", true],
  ['load $(date -d "$NL_SCHEDULED_DATE -1 day" +%F)', false],
  ["echo up to date; update --date now; date=1", false],
])("before a backfill, %j gets a note about today's date: %p", (script, isNoted) => {
  expect(clockNotes([step("a", "sh", "-c", script)])).toHaveLength(isNoted ? 1 : 0);
});

test("the note names the steps of a flow that call date", () => {
  const [note] = clockNotes([step("fetch", "date"), step("load", "true")]);

  expect(note).toStartWith("fetch calls date, so each run will see today's date");
});
