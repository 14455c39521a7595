import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { machineTimezone } from "./machine-timezone.ts";

const root = mkdtempSync(join(tmpdir(), "nl-zones-"));
afterAll(() => rmSync(root, { recursive: true }));

test.each([
  ["Asia/Tokyo", "Asia/Tokyo"],
  [":posix/Asia/Tokyo", "Asia/Tokyo"],
  ["", "UTC"],
  ["UTC0", "UTC"],
  ["UTC+3", "UTC+3"],
])("TZ=%s is the zone %s", (tz, zone) => {
  expect(machineTimezone(tz)).toBe(zone);
});

test("a path is resolved to its name in the zone database", () => {
  mkdirSync(join(root, "zoneinfo/Asia"), { recursive: true });
  writeFileSync(join(root, "zoneinfo/Asia/Tokyo"), "");
  symlinkSync("zoneinfo/Asia/Tokyo", join(root, "localtime"));

  expect(machineTimezone(`:${root}/localtime`)).toBe("Asia/Tokyo");
});

test.each([
  ["UTC0", "UTC"],
  ["JST-9", "JST-9"],
])("a copied zone file with the rule %s is the zone %s", (rule, zone) => {
  writeFileSync(join(root, "copy"), `TZif2\0\0\n${rule}\n`);

  expect(machineTimezone(join(root, "copy"))).toBe(zone);
});
