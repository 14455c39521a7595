import { expect, test } from "bun:test";
import { DEFAULT_CLIENT_LEVEL } from "../../model/feature-level.ts";
import { preservedOptions } from "./schedule-options.ts";

const STORED = { keepRuns: 30, jitterMillis: 5_000 };

test.each([
  ["preserves only what the client cannot know", {}, DEFAULT_CLIENT_LEVEL, { keepRuns: 30 }],
  ["removes what the client knows and omits", {}, 9, {}],
  ["replaces all options of a field that it sets", { keepMillis: 1 }, DEFAULT_CLIENT_LEVEL, {}],
])("an edit %s", (_, sent, clientLevel, expected) => {
  expect(preservedOptions(STORED, sent, clientLevel)).toEqual(expected);
});

test.each([
  [{ alertFailing: true }, { failingRuns: 3 }],
  [{ alertFailing: true, failingRuns: 5 }, {}],
  [{ alertFailing: false }, {}],
])("an older client that sends %j preserves %j of failing: 3", (sent, expected) => {
  const stored = { alertFailing: true, failingRuns: 3 };

  expect(preservedOptions(stored, sent, DEFAULT_CLIENT_LEVEL)).toEqual(expected);
});
