import { expect, test } from "bun:test";
import { resolve } from "node:path";
import { changedSettings, requireFile, savedSettings, settingsOfNode } from "./saved-settings.ts";

test("saved settings persist until another shell overrides them", () => {
  const first = savedSettings({ NL_SLOTS: "3", NL_NOTIFY_HOST: "a.example", HOME: "/h" });
  const next = savedSettings({ NL_NOTIFY_HOST: "", NL_CONFIG: "node.yaml" }, first);

  expect(first).toEqual({ NL_SLOTS: "3", NL_NOTIFY_HOST: "a.example" });
  expect(next).toEqual({ NL_SLOTS: "3", NL_CONFIG: resolve("node.yaml") });
  expect(changedSettings(next, first)).toEqual(["NL_NOTIFY_HOST", "NL_CONFIG"]);
});

test("a file is saved with its whole path", () => {
  expect(savedSettings({ NL_HTTPS_KEY: "key.pem" })).toEqual({ NL_HTTPS_KEY: resolve("key.pem") });
});

test("a missing config file is reported with a way to start without it", () => {
  const kept = { NL_CONFIG: "/nowhere/node.yaml" };

  expect(() => requireFile(kept, {})).toThrow("/nowhere/node.yaml no longer exists");
  // A file that is specified now is reported when it is read.
  expect(() => requireFile(kept, { NL_CONFIG: "/nowhere/node.yaml" })).not.toThrow();
});

test("per-node settings are not saved for all nodes", () => {
  expect(savedSettings({ NL_DIR: "/d", NL_RECORD: "/r", NL_DATA_DIR: "/c" })).toEqual({});
});

test("each local node gets its own compatibility port", () => {
  const settings = { NL_COMPAT: "conductor", NL_COMPAT_PORT: "9000" };

  expect(settingsOfNode(settings, 0)).toEqual(settings);
  expect(settingsOfNode(settings, 2)).toEqual({ ...settings, NL_COMPAT_PORT: "9002" });
  expect(settingsOfNode({ NL_SLOTS: "3" }, 1)).toEqual({ NL_SLOTS: "3" });
});
