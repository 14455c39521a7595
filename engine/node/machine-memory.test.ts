import { afterEach, beforeEach, expect, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { cgroupLimit } from "./machine-memory.ts";

const MIB = 1024 ** 2;

let root = "";
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "nl-memory-"));
});
afterEach(() => rmSync(root, { recursive: true }));

/** The limit of a process in this cgroup, among these files. */
function limitOf(cgroup: string, files: Readonly<Record<string, string>>): number {
  for (const [name, text] of Object.entries({ own: cgroup, ...files })) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), `${text}\n`);
  }
  return cgroupLimit(root, join(root, "own")).bytes;
}

test("a container's limit applies with both cgroup versions", () => {
  expect(limitOf("0::/", { "memory.max": `${512 * MIB}` })).toBe(512 * MIB);

  const files = { "memory/memory.limit_in_bytes": `${256 * MIB}` };
  expect(limitOf("9:cpu:/docker/x\n4:memory:/docker/x", files)).toBe(256 * MIB);
});

test("the smallest limit above a process applies, or else the machine's memory", () => {
  const files = { "system.slice/memory.max": `${64 * MIB}`, "system.slice/nl/memory.max": "max" };

  expect(limitOf("0::/system.slice/nl", files)).toBe(64 * MIB);
  expect(cgroupLimit(root, join(root, "own")).cgroup).toBe("/system.slice");
  expect(limitOf("0::/", {})).toBe(Number.POSITIVE_INFINITY);
  expect(cgroupLimit(root, join(root, "missing")).bytes).toBe(Number.POSITIVE_INFINITY);
});
