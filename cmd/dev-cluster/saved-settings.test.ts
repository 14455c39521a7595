import { expect, test } from "bun:test";
import { resolve } from "node:path";
import { changedSettings, requireFile, savedSettings, settingsOfNode } from "./saved-settings.ts";

test("what one shell has said holds for the next, until that says otherwise", () => {
  const first = savedSettings({ NL_SLOTS: "3", NL_NOTIFY_HOST: "a.example", HOME: "/h" });
  const next = savedSettings({ NL_NOTIFY_HOST: "", NL_CONFIG: "node.yaml" }, first);

  expect(first).toEqual({ NL_SLOTS: "3", NL_NOTIFY_HOST: "a.example" });
  expect(next).toEqual({ NL_SLOTS: "3", NL_CONFIG: resolve("node.yaml") });
  expect(changedSettings(next, first)).toEqual(["NL_NOTIFY_HOST", "NL_CONFIG"]);
});

test("a file that is gone says how to go on without it", () => {
  const kept = { NL_CONFIG: "/nowhere/node.yaml" };

  expect(() => requireFile(kept, {})).toThrow("/nowhere/node.yaml is gone");
  // Who names it now is told by its reader.
  expect(() => requireFile(kept, { NL_CONFIG: "/nowhere/node.yaml" })).not.toThrow();
});

test("what one node has alone is not kept for all of them", () => {
  expect(savedSettings({ NL_DIR: "/d", NL_RECORD: "/r", NL_DATA_DIR: "/c" })).toEqual({});
});

test("nodes of one machine have a port for other clients each", () => {
  const settings = { NL_COMPAT: "conductor", NL_COMPAT_PORT: "9000" };

  expect(settingsOfNode(settings, 0)).toEqual(settings);
  expect(settingsOfNode(settings, 2)).toEqual({ ...settings, NL_COMPAT_PORT: "9002" });
  expect(settingsOfNode({ NL_SLOTS: "3" }, 1)).toEqual({ NL_SLOTS: "3" });
});
