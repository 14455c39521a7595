import { describe, expect, test } from "bun:test";
import { defaultNodeConfig } from "../../../engine/model/node/default-node-config.ts";
import { snapshotSettings } from "./snapshot-settings.ts";

const base = defaultNodeConfig({ cores: 2, profile: "development" }).snapshots;

function settingsOf(flags: Record<string, string>) {
  return snapshotSettings(flags, base);
}

describe("the snapshot threshold", () => {
  test("has a default", () => {
    expect(settingsOf({})).toEqual(base);
  });

  test("is set by flags", () => {
    const flags = { "snapshot-entries": "1000", "snapshot-bytes": "2Mi", "snapshot-keep": "7" };

    expect(settingsOf(flags)).toEqual({ entries: 1_000, logBytes: 2 ** 21, keepEntries: 7 });
  });

  test("also shortens the retained log when lowered", () => {
    expect(settingsOf({ "snapshot-entries": "1000" }).keepEntries).toBe(1_000);
  });

  test.each([
    [{ "snapshot-entries": "99" }, "--snapshot-entries must be an integer from 100"],
    [{ "snapshot-bytes": "1" }, "--snapshot-bytes must be a size of at least 64Ki"],
  ])("rejects %j with a message", (flags, words) => {
    expect(() => settingsOf(flags as Record<string, string>)).toThrow(words);
  });
});
