import { expect, test } from "bun:test";
import { findTimeZones } from "./check-time-zones.ts";

const servers = (featureLevel: number, ...versions: readonly (string | undefined)[]) => ({
  featureLevel,
  peers: versions.map((zoneRules, i) => ({ nodeId: `n${i + 1}`, zoneRules })),
});

test.each([
  [null, "ok", "rules 2026f on this machine"],
  [servers(10, "2027a", undefined, "2027a"), "ok", "2027a on n1, n3"],
  [servers(10, "2026f", "2027a", "2026f"), "warning", "2026f on n1, n3; 2027a on n2"],
  [servers(9, "legacy"), "warning", "until the cluster reaches feature level 10"],
])("reports the time zone rules of %j", (status, state, detail) => {
  expect<unknown>(findTimeZones("2026f", status)).toMatchObject({
    state,
    detail: expect.stringContaining(detail),
  });
});
