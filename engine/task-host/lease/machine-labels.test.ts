import { afterAll, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hasRebooted, machineLabels } from "./machine-labels.ts";

const BEFORE = { installationId: "laptop", bootId: "first" };
const AFTER = { ...BEFORE, bootId: "second" };

const parent = mkdtempSync(join(tmpdir(), "nl-machine-"));
afterAll(() => rmSync(parent, { recursive: true }));

function registered(system = BEFORE) {
  const directory = mkdtempSync(join(parent, "node-"));
  return { directory, labels: machineLabels(directory, system) };
}

test("recognizes a node that last started before a reboot of this machine", () => {
  const node = registered();

  expect([hasRebooted(node, BEFORE), hasRebooted(node, AFTER)]).toEqual([false, true]);
});

test("does not take another machine that mounts the directory for a reboot", () => {
  const unnamed = registered({ ...BEFORE, installationId: "" });

  expect(hasRebooted(registered(), { ...AFTER, installationId: "desktop" })).toBe(false);
  expect(hasRebooted(unnamed, { ...AFTER, installationId: "" })).toBe(false);
});

test("does not take a clone with another directory at that path for a reboot", () => {
  const node = registered();

  renameSync(node.directory, `${node.directory}.original`);
  const withoutDirectory = hasRebooted(node, AFTER);
  mkdirSync(node.directory);

  expect([withoutDirectory, hasRebooted(node, AFTER)]).toEqual([false, false]);
});
