import { describe, expect, test } from "bun:test";
import { defaultNodeConfig } from "./default-node-config.ts";
import { type NodeConfig, validateNodeConfig } from "./node-config.ts";

const base = defaultNodeConfig({ cores: 2, profile: "development" });

describe("node config", () => {
  test.each(["development", "staging", "production"] as const)(
    "the defaults of %s are valid",
    (profile) => {
      const config = defaultNodeConfig({ cores: 2, profile });

      expect(validateNodeConfig(config)).toEqual({ ok: true, value: config });
      expect(config.slots).toBe(4);
      expect(config.drivers.plainFor).toBe("nobody");
    },
  );

  test.each<[keyof NodeConfig, Partial<NodeConfig>]>([
    ["grpcPort", { grpcPort: 0 }],
    ["httpPort", { httpPort: 7171 }],
    ["tickMillis", { tickMillis: 0 }],
    ["electionTicksMin", { electionTicksMin: 4 }],
    ["electionTicksMax", { electionTicksMax: 10 }],
    ["suspectMillis", { suspectMillis: 3_000 }],
    ["leaseKillMillis", { leaseKillMillis: 15_000 }],
    ["lostMillis", { lostMillis: 29_000 }],
    ["minFreeBytes", { minFreeBytes: -1 }],
    ["slots", { slots: 0 }],
    ["snapshots", { snapshots: { ...base.snapshots, entries: 99 } }],
    ["snapshots", { snapshots: { ...base.snapshots, logBytes: 0 } }],
    ["snapshots", { snapshots: { ...base.snapshots, keepEntries: -1 } }],
    ["drivers", { profile: "production", drivers: { ...base.drivers, choice: "plain" } }],
    ["permissions", { profile: "production", permissions: { ...base.permissions, plain: true } }],
  ])("%s is rejected in %j", (field, change) => {
    const result = validateNodeConfig({ ...base, ...change });

    expect(result.ok ? [] : result.error.map((error) => error.field)).toContain(field);
  });

  test("all errors are reported at once", () => {
    const result = validateNodeConfig({ ...base, slots: 0, tickMillis: -1 });

    expect(result.ok ? [] : result.error.map(({ field }) => field)).toEqual([
      "tickMillis",
      "slots",
    ]);
  });
});
