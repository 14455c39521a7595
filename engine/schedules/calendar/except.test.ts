import { expect, spyOn, test } from "bun:test";
import { RUNTIME_RULES, setZoneRules } from "../../lib/time/zone-rules.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { When } from "../model/schedule.ts";
import { lastInstants, nextInstant, nextInstants } from "./instants.ts";
import { undecidedInstant } from "./planned-time.ts";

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

const DAY_MILLIS = 86_400_000;
const SUNDAY = at("27T12:00");

/** Excepts 400 dates from `SUNDAY` on, `days` apart. */
const excepting = (when: When, days: number) => ({
  when,
  timezone: "Etc/GMT-1",
  startsAt: SUNDAY,
  except: Array.from({ length: 400 }, (_, i) =>
    new Date(SUNDAY + i * days * DAY_MILLIS).toISOString().slice(0, 10),
  ),
});

function spyOnConversions() {
  setZoneRules(() => RUNTIME_RULES);
  return spyOn(RUNTIME_RULES, "zone");
}

test.each<[When, number]>([
  [{ kind: "cron", cron: "* * * * *" }, 1],
  [{ kind: "cron", cron: "@weekly" }, 7],
  [{ kind: "every", everyMillis: 1_000 }, 1],
])("skips excepted dates without a time zone conversion for each: %j", (when, days) => {
  using conversions = spyOnConversions();

  const next = nextInstant(excepting(when, days), SUNDAY);

  expect<number | null>(next).toBe(at("27T00:00") + 400 * days * DAY_MILLIS);
  expect(conversions.mock.calls.length).toBeLessThan(50);
});

test("searches for the instant of inherited times again only when they change", () => {
  const calendar = excepting({ kind: "every", everyMillis: 2 * DAY_MILLIS }, 2);
  const heir = { ...calendar, nextAt: SUNDAY, lastAt: SUNDAY };
  using conversions = spyOnConversions();
  undecidedInstant(heir);
  conversions.mockClear();

  expect<number | null>(undecidedInstant({ ...heir })).toBe(SUNDAY + 800 * DAY_MILLIS);
  expect(conversions).not.toHaveBeenCalled();
  expect(undecidedInstant({ ...heir, when: { kind: "cron", cron: "@daily" } })).toBe(
    at("28T00:00"),
  );
});

test("counts back over excepted dates without listing the instants of each", () => {
  const calendar = excepting({ kind: "cron", cron: "* * * * *" }, 1);
  const resumed = (at("27T00:00") + 400 * DAY_MILLIS) as UnixMillis;
  using conversions = spyOnConversions();

  const instants = lastInstants(calendar, resumed, 2);

  expect(instants).toEqual([resumed, at("26T23:59")]);
  expect(conversions.mock.calls.length).toBeLessThan(100);
});
