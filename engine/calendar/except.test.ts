import { expect, test } from "bun:test";
import type { UnixMillis } from "../model/ids.ts";
import type { When } from "../model/schedule.ts";
import { lastInstants, nextInstants } from "./instants.ts";

const at = (text: string): UnixMillis => Date.parse(`2026-12-${text}:00+01:00`) as UnixMillis;

test.each<When>([
  { kind: "cron", cron: "0 * * * *" },
  { kind: "every", everyMillis: 3_600_000 },
])("excepted dates have no instants, in the schedule's time zone: %j", (when) => {
  const except = ["2026-12-25", "2026-12-26"];
  const calendar = { when, timezone: "Europe/Paris", startsAt: at("01T00:00"), except };
  const around = [at("24T23:00"), at("27T00:00"), at("27T01:00")];

  expect(nextInstants(calendar, at("24T22:30"), 3)).toEqual(around);
  expect(lastInstants(calendar, at("27T01:30"), 3)).toEqual(around.toReversed());
});
