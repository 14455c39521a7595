import { expect, test } from "bun:test";
import { findTimeZones } from "./check-time-zones.ts";

const servers = (...versions: readonly (string | undefined)[]) => ({
  peers: versions.map((zoneRules, i) => ({ nodeId: `n${i + 1}`, zoneRules })),
});

test.each([
  [null, "ok", "rules 2026f on this machine"],
  [servers("2027a", undefined, "2027a"), "ok", "2027a on n1, n3"],
  [servers("2026f", "2027a", "2026f"), "warning", "2026f on n1, n3; 2027a on n2"],
])("reports the time zone rules of %j", (status, state, detail) => {
  expect<unknown>(findTimeZones("2026f", status)).toMatchObject({
    state,
    detail: expect.stringContaining(detail),
  });
});
