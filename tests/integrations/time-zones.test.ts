import { afterAll, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { $ } from "bun";
import { timezoneError } from "../../engine/calendar/time-zones.ts";
import { RUNTIME_RULES, setZoneRules, type ZoneRules } from "../../engine/lib/time/zone-rules.ts";
import { tableRules, zoneTable } from "../../engine/lib/time/zone-table.ts";
import type { UnixMillis } from "../../engine/model/ids.ts";
import { isOlder, newerRules } from "../../engine/node/zones/installed-rules.ts";
import { shippedRules } from "../../engine/node/zones/shipped-rules.ts";
import { nextInstants } from "../../engine/schedules/calendar/instants.ts";
import { isMissing, toolPath } from "../support/requirements.ts";

/** Compares daily runs with `zdump`. Debian's tzdata must be current: `apt-get install tzdata`. */

const DIRECTORY = "/usr/share/zoneinfo";
const DAY_MILLIS = 86_400_000;
const DAYS = 2 * 366;
const YEAR = new Date().getUTCFullYear();
const FROM = Math.floor(Date.now() / DAY_MILLIS) * DAY_MILLIS;
/** Most clocks change at midnight, or between two and three. */
const TIMES = ["08:00", "00:00", "02:30", "23:30"];

const scratch = mkdtempSync(join(tmpdir(), "nl-zones-"));
afterAll(() => {
  rmSync(scratch, { recursive: true });
  setZoneRules(() => RUNTIME_RULES);
});

/** From this instant on, the zone has this offset. */
type Span = { readonly from: number; readonly offset: number };

/** `zdump -i` prints each change as the local time after it. */
async function dumpZones(): Promise<ReadonlyMap<string, readonly Span[]>> {
  const source = readFileSync(join(DIRECTORY, "tzdata.zi"), "utf8");
  const names = [...source.matchAll(/^(?:Z|L \S+) (\S+)/gm)].map(([, name]) => name ?? "");
  const zones = names.filter((name) => name !== "Factory");
  const dump = await $`${toolPath("zdump")} -i -c ${YEAR - 1},${YEAR + 4} ${zones}`.text();
  return new Map(
    [...dump.matchAll(/^TZ="(.*)"\n((?:.+\n)+)/gm)].map(([, name = "", lines = ""]) => [
      name,
      lines.trim().split("\n").map(parseSpan),
    ]),
  );
}

function parseSpan(line: string): Span {
  const [date = "", time = "", text = ""] = line.split("\t");
  const minutes = Number(text.slice(1, 3)) * 60 + Number(text.slice(3, 5));
  const offset = (text.startsWith("-") ? -minutes : minutes) * 60_000;
  const wall = Date.parse(`${date}T${time.length === 2 ? `${time}:00` : time}Z`);
  return { from: date === "-" ? -Infinity : wall - offset, offset };
}

/** For each day, the first instant at which the clocks show at least that time. */
function dailyRuns(spans: readonly Span[], time: string): readonly number[] {
  const first = FROM - DAY_MILLIS + Date.parse(`1970-01-01T${time}Z`);
  return Array.from({ length: DAYS + 3 }, (_, day) => {
    const reached = spans.map(({ from, offset }) =>
      Math.max(from, first + day * DAY_MILLIS - offset),
    );
    return reached.find((at, i) => at < (spans[i + 1]?.from ?? Infinity)) ?? 0;
  })
    .filter((at) => at > FROM)
    .slice(0, DAYS);
}

function differingZones(rules: ZoneRules, zones: ReadonlyMap<string, readonly Span[]>): string[] {
  setZoneRules(() => rules);
  const differs = (timezone: string, spans: readonly Span[], time: string): boolean => {
    const cron = `${time.slice(3)} ${time.slice(0, 2)} * * *`;
    const timing = { when: { kind: "cron", cron }, timezone, startsAt: 0 as UnixMillis } as const;
    return !Bun.deepEquals(nextInstants(timing, FROM as UnixMillis, DAYS), dailyRuns(spans, time));
  };
  return [...zones]
    .filter(([name, spans]) => TIMES.some((time) => differs(name, spans, time)))
    .map(([name]) => name);
}

describe.skipIf(isMissing("zdump"))("the daily runs of two years agree with zdump", () => {
  let dumped: ReturnType<typeof dumpZones> | undefined;
  const zones = () => (dumped ??= dumpZones());

  test("for every zone, all of which nl accepts", async () => {
    const names = [...(await zones()).keys()];

    expect(names.length).toBeGreaterThan(500);
    expect(names.filter((name) => timezoneError(name) !== null)).toEqual([]);
  });

  test("with the machine's data", async () => {
    const rules = newerRules(DIRECTORY);

    expect(
      rules === shippedRules() ? "update tzdata" : differingZones(rules, await zones()),
    ).toEqual([]);
  });

  test("with files that have a yearly rule in place of future changes", async () => {
    const directory = join(scratch, "slim");
    await $`${toolPath("zic")} -b slim -d ${directory} ${join(DIRECTORY, "tzdata.zi")}`;
    writeFileSync(join(directory, "+VERSION"), "9999a\n");

    expect(differingZones(newerRules(directory), await zones())).toEqual([]);
  });

  test("with the table that clients get", async () => {
    const table = zoneTable(newerRules(DIRECTORY), Date.UTC(YEAR - 1), Date.UTC(YEAR + 4));

    expect(differingZones(tableRules(table), await zones())).toEqual([]);
  });

  test("with the shipped rules, on a machine without data", async () => {
    const rules = newerRules(join(scratch, "none"));

    expect(isOlder(rules.version, newerRules(DIRECTORY).version)).toBe(false);
    expect(differingZones(rules, await zones())).toEqual([]);
  });
});
