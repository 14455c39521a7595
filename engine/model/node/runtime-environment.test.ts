import { expect, test } from "bun:test";
import { isNodeEnvironment, nodeEnvironment, taskHostEnvironment } from "./runtime-environment.ts";

test("nl's processes get the idle settings, unless the user overrides them", () => {
  expect(nodeEnvironment({ HOME: "/h" })).toMatchObject({
    HOME: "/h",
    MIMALLOC_PURGE_DELAY: "2000",
  });
  expect(nodeEnvironment({ MIMALLOC_PURGE_DELAY: "10" })["MIMALLOC_PURGE_DELAY"]).toBe("10");
});

test("the user's Bun options do not apply to nl", () => {
  expect(nodeEnvironment({ BUN_OPTIONS: "--smol" })).not.toHaveProperty("BUN_OPTIONS");
});

test("a node trades memory for speed, but its task host does not", () => {
  const ofNode = nodeEnvironment({});
  const ofTaskHost = taskHostEnvironment(ofNode);
  const heapOf = (env: typeof ofNode): number => Number(env["BUN_JSC_largeHeapSize"]);
  expect(heapOf(ofNode)).toBeGreaterThan(heapOf(ofTaskHost));
});

test("a node detects whether its runtime was started as a node's", () => {
  expect(isNodeEnvironment({ HOME: "/h", MIMALLOC_PURGE_DELAY: "2000" })).toBe(false);
  expect(isNodeEnvironment(nodeEnvironment({ MIMALLOC_PURGE_DELAY: "10" }))).toBe(true);
});
