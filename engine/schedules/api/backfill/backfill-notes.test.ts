import { expect, test } from "bun:test";
import { backfillNotes } from "./backfill-notes.ts";

const NOTHING = { steps: [], times: [], timezone: "UTC" };
const PLAIN = { isRerun: false };

const step = (name: string, ...command: string[]) => ({ name, spec: { command, after: [] } });
const day = (number: number) => ({ at: Date.UTC(2024, 2, number), skip: false });

test.each([
  ["touch out/$(date -d yesterday +%F)", true],
  ["day=`TZ=UTC /bin/date +%F`; load $day", true],
  ["cd out && date >stamp", true],
  ['load $(date -d "$NL_SCHEDULED_DATE -1 day" +%F)', false],
  ["echo up to date; update --date now; date=1", false],
])("before a backfill, %j gets a note about today's date: %p", (script, isNoted) => {
  const steps = [step("a", "sh", "-c", script)];

  expect(backfillNotes({ ...NOTHING, steps }, PLAIN)).toHaveLength(isNoted ? 1 : 0);
});

test("the note names the steps of a flow that call date", () => {
  const steps = [step("fetch", "date"), step("load", "true")];

  const [note] = backfillNotes({ ...NOTHING, steps }, PLAIN);

  expect(note).toStartWith("fetch calls date, so each run will see today's date");
});

test("names the days that are older than the records or unknown, and many as a range", () => {
  const old = Array.from({ length: 9 }, (_, i) => ({ ...day(i + 1), isBeforeRecords: true }));
  const times = [...old, { ...day(10), isUnknown: true }, day(11)];

  const notes = backfillNotes({ ...NOTHING, times }, PLAIN);

  expect(notes).toEqual([
    expect.stringMatching(/older than .*: 9 days from 2024-03-01 to 2024-03-09$/),
    expect.stringMatching(/unknown.*: 2024-03-10$/),
  ]);
});
