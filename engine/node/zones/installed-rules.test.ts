import { afterAll, expect, spyOn, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { spanAt } from "../../lib/time/zone-rules.ts";
import { installedRules, newerRules } from "./installed-rules.ts";
import { parseTzif } from "./parse-tzif.ts";
import { shippedRules } from "./shipped-rules.ts";

const HOUR = 3_600_000;
const root = mkdtempSync(join(tmpdir(), "nl-zoneinfo-"));
afterAll(() => rmSync(root, { recursive: true }));

/** A zone file without listed changes. */
function zoneFile(hours: number, footer: string): Buffer {
  const block = Buffer.alloc(44 + 6 + 1);
  block.write("TZif2");
  block.writeUInt32BE(1, 36);
  block.writeUInt32BE(1, 40);
  block.writeInt32BE(hours * 3_600, 44);
  return Buffer.concat([block, block, Buffer.from(`\n${footer}\n`)]);
}

function machine(version: string, vancouver: Buffer): string {
  const directory = mkdtempSync(join(root, "zones-"));
  mkdirSync(join(directory, "America"));
  writeFileSync(join(directory, "tzdata.zi"), `# version ${version}\n`);
  writeFileSync(join(directory, "America/Vancouver"), vancouver);
  return directory;
}

function hoursIn(directory: string, name: string): number {
  const zone = newerRules(directory).zone(name);
  return (zone?.offsets[spanAt(zone, Date.UTC(2027, 0, 15))] ?? Number.NaN) / HOUR;
}

test.each([
  ["newer", "9999a", -3],
  ["the same", shippedRules().version, -3],
  ["older", "2025b", -7],
  ["of an unknown version", "unknown", -7],
])("of the machine's rules and the shipped ones, the newer apply: %s", (_, version, hours) => {
  expect(hoursIn(machine(version, zoneFile(-3, "<-03>3")), "america/vancouver")).toBe(hours);
});

test("the shipped rules stand in for a missing directory, a missing file and a damaged one", () => {
  const whole = zoneFile(-3, "<-03>3");

  expect(hoursIn(join(root, "none"), "Canada/Pacific")).toBe(-7);
  expect(hoursIn(machine("9999a", whole), "Asia/Kolkata")).toBe(5.5);
  expect(hoursIn(machine("9999a", whole.subarray(0, 60)), "America/Vancouver")).toBe(-7);
  for (const length of whole.keys()) expect(parseTzif(whole.subarray(0, length))).toBeUndefined();
});

test("an alias without a file, as without Debian's tzdata-legacy, follows its zone", () => {
  const directory = machine("9999a\nL America/Vancouver Canada/Pacific", zoneFile(-3, "<-03>3"));

  expect(hoursIn(directory, "canada/pacific")).toBe(-3);
});

test("a running process notices a system update within a minute", () => {
  const directory = machine("9999a", zoneFile(-3, "<-03>3"));
  using clock = spyOn(performance, "now");
  const versionAt = (millis: number): string => {
    clock.mockReturnValue(millis);
    process.env["TZDIR"] = directory;
    const { version } = installedRules();
    delete process.env["TZDIR"];
    return version;
  };

  const before = versionAt(1e12);
  writeFileSync(join(directory, "tzdata.zi"), "# version 9999b\n");

  expect([before, versionAt(1e12 + 60_000)]).toEqual(["9999a", "9999b"]);
});

test.each([
  ["CET-1CEST,M3.5.0,M10.5.0/3", "2028-03-26T01:00Z", 2],
  ["<-02>2<-01>,M3.5.0/-1,M10.5.0/0", "2028-03-26T01:00Z", -1],
  ["<+1030>-10:30<+11>-11,M10.1.0,M4.1.0", "2028-04-01T15:00Z", 10.5],
  ["A0B,J60,J300", "2028-03-01T02:00Z", 1],
  ["A0B,59,300", "2028-02-29T02:00Z", 1],
])("the yearly rule %s changes the clocks at %s", (footer, time, hours) => {
  const zone = parseTzif(zoneFile(0, footer));

  expect(zone?.offsets[zone.bounds.indexOf(Date.parse(time))]).toBe(hours * HOUR);
});
