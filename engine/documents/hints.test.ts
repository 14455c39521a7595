import { afterAll, describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { cronError } from "../calendar/cron-error.ts";
import { timezoneError } from "../calendar/time-zones.ts";
import { RUNTIME_RULES, setZoneRules } from "../lib/time/zone-rules.ts";
import type { UnixMillis } from "../model/ids.ts";
import { shippedRules } from "../node/zones/shipped-rules.ts";
import { nextInstants } from "../schedules/calendar/instants.ts";
import { parseDuration, parsePeriod } from "./durations.ts";

/** Each input is generated from what its author means. A correction must mean the same. */

const correctionIn = (hint = ""): string | undefined =>
  /^did you mean "?(.*?)"?\?$/.exec(hint)?.[1];

const range = (from: number, to: number, step = 1): number[] =>
  Array.from({ length: Math.floor((to - from) / step) + 1 }, (_, i) => from + i * step);

/** Drops, doubles or swaps a letter other than the first. */
const misspelt = (word: string): fc.Arbitrary<string> =>
  fc.integer({ min: 1, max: word.length - 1 }).chain((at) => {
    const [start, letter, rest] = [word.slice(0, at), word.charAt(at), word.slice(at + 1)];
    const swapped = start + rest.charAt(0) + letter + rest.slice(1);
    return fc.constantFrom(start + rest, start + letter + letter + rest, swapped);
  });

describe("a correction of a cron expression", () => {
  /** `meant` is null if no expression has that meaning. */
  type Text = { readonly written: string; readonly meant: string | null };

  const WEEKDAYS = "sunday monday tuesday wednesday thursday friday saturday".split(" ");
  const MONTHS = "january february march april may june july august september".split(" ");
  const NICKNAMES = ["@hourly", "@daily", "@weekly", "@monthly", "@yearly"];

  function field(first: number, last: number, names: readonly string[] = []): fc.Arbitrary<Text> {
    const value = fc.integer({ min: first, max: last });
    const same = (text: string): Text => ({ written: text, meant: text });
    const named = names.flatMap((name, i) =>
      [name, name.slice(0, 3)].map((form) =>
        fc
          .oneof(fc.constant(name.slice(0, 4)), misspelt(form))
          .map((written) => ({ written, meant: `${first + i}` })),
      ),
    );
    const wrong = fc.oneof(
      fc.integer({ min: 2, max: 40 }).map((more) => ({ written: `${last + more}`, meant: null })),
      fc.tuple(value, value).map(([from, to]) => ({
        written: `${from}-${to}`,
        meant: `${from <= to ? range(from, to) : [...range(from, last), ...range(first, to)]}`,
      })),
      fc.tuple(value, fc.integer({ min: 2, max: 5 })).map(([from, step]) => ({
        written: `${from}/${step}`,
        meant: `${range(from, last, step)}`,
      })),
      fc.constantFrom("weekdays", "never", "H", "lun").map((written) => ({ written, meant: null })),
      ...(named.length > 0 ? [{ arbitrary: fc.oneof(...named), weight: 4 }] : []),
    );
    return fc.oneof(fc.constant(same("*")), value.map(String).map(same), wrong);
  }

  const joined = (texts: readonly Text[], separator: string): Text => ({
    written: texts.map(({ written }) => written).join(separator),
    meant: texts.some(({ meant }) => meant === null)
      ? null
      : texts.map(({ meant }) => meant).join(separator),
  });
  const five = fc
    .tuple(field(0, 59), field(0, 23), field(1, 31), field(1, 12, MONTHS), field(0, 6, WEEKDAYS))
    .map((fields) => joined(fields, " "));
  /** With seconds or a year, or with a field left out. */
  const foreign = five.chain(({ written, meant }) =>
    fc.constantFrom<Text>(
      ...[`0 ${written}`, `${written} *`, `0 ${written} *`].map((text) => ({
        written: text,
        meant,
      })),
      ...range(0, 4).map((at) => ({
        written: written.split(" ").toSpliced(at, 1).join(" "),
        meant,
      })),
    ),
  );
  const nickname = fc.oneof(
    fc
      .constantFrom(...NICKNAMES)
      .chain((meant) => misspelt(meant).map((written) => ({ written, meant }))),
    fc
      .constantFrom("@minutely", "@biweekly", "@bimonthly", "@nightly", "@weekdays", "@reboot")
      .map((written) => ({ written, meant: null })),
  );
  const timeOfDay = fc
    .tuple(fc.nat(30), fc.integer({ min: 10, max: 70 }))
    .map(([hour, minute]) => ({
      written: `${hour}:${minute}`,
      meant: hour < 24 && minute < 60 ? `${minute} ${hour} * * *` : null,
    }));
  const expression = fc.oneof({ arbitrary: five, weight: 4 }, foreign, nickname, timeOfDay);
  const list = fc.array(expression, { minLength: 1, maxLength: 2 }).map((all) => joined(all, "; "));

  const timesOf = (cron: string) =>
    range(0, 3).map((days) => {
      const after = Date.UTC(2027, 0, 97 * days, 7 * days) as UnixMillis;
      return nextInstants(
        { when: { kind: "cron", cron }, timezone: "UTC", startsAt: after },
        after,
        9,
      );
    });

  test("has the times that were meant", async () => {
    let corrected = 0;

    await fc.assert(
      fc.property(list, ({ written, meant }) => {
        const correction = correctionIn(cronError(written)?.suggestion);
        if (correction === undefined) return;
        corrected += 1;
        expect(meant && timesOf(meant)).toEqual(timesOf(correction));
      }),
      { numRuns: 500 },
    );

    expect(corrected).toBeGreaterThan(30);
  });
});

describe("a correction of a time zone", () => {
  afterAll(() => setZoneRules(() => RUNTIME_RULES));
  const rules = shippedRules();
  const correctionOf = (written: string): string | undefined => {
    setZoneRules(shippedRules);
    return correctionIn(timezoneError(written)?.suggestion);
  };

  test("is the zone that was meant", async () => {
    const cases = fc
      .constantFrom(...rules.names().filter((name) => name.includes("/")))
      .chain((meant) => {
        const forms = [
          meant.replaceAll("_", " "),
          meant.replace("/", "\\"),
          meant.split("/").at(-1),
        ];
        return fc.tuple(fc.constant(meant), fc.oneof(misspelt(meant), fc.constantFrom(...forms)));
      });
    let corrected = 0;

    await fc.assert(
      fc.property(cases, ([meant, written = ""]) => {
        const correction = correctionOf(written);
        if (correction === undefined) return;
        corrected += 1;
        expect(rules.zone(correction)).toEqual(rules.zone(meant));
      }),
      { numRuns: 300 },
    );

    expect(corrected).toBeGreaterThan(60);
  });

  test.each([
    ...["Asia/Beijing", "Asia/Mumbai", "Asia/Delhi", "Asia/Bali", "Europe/Munich", "Europe/Porto"],
    ...["America/Boston", "America/Dallas", "America/Rome", "America/Paris", "America/San_Jose"],
    ...["Eastern", "Central", "West", "CEST", "PDT", "UTC+2", "GMT-5", "+02:00", "Etc/GMT+15"],
  ])("is not given for %s, which resembles another", (written) => {
    expect(timezoneError(written)).not.toBeNull();
    expect(correctionOf(written)).toBeUndefined();
  });
});

test("the error for a duration proposes no value of its own", async () => {
  const number = fc.oneof(fc.bigInt({ min: 1n, max: 10n ** 20n }), fc.constantFrom(0.5, 1.25));
  const unit = fc.constantFrom("", " min", "M", "sec", "hr", "D", " days", "yr", ":30");

  await fc.assert(
    fc.property(
      number,
      unit,
      fc.constantFrom(parseDuration, parsePeriod),
      (amount, word, parse) => {
        expect(parse(`${amount}${word}`)).toEqual({
          ok: false,
          error: expect.not.stringMatching(/\?|did you mean/),
        });
      },
    ),
  );
});
