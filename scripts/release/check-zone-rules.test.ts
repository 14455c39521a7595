import { afterEach, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { staleZoneRules } from "./check-zone-rules.ts";

const directory = mkdtempSync(join(tmpdir(), "nl-zoneinfo-"));
afterEach(() => rmSync(directory, { recursive: true }));

test("a release is rejected if the machine has newer time zone rules", async () => {
  writeFileSync(join(directory, "tzdata.zi"), "# version 9999a\n");

  expect(await staleZoneRules(directory)).toContain("this machine has 9999a");
});
