import { expect, test } from "bun:test";
import { freePorts } from "./free-ports.ts";

test("a cluster that does not run keeps its ports while others are allocated", async () => {
  const ranges: number[] = [];

  for (let i = 0; i < 60; i++) ranges.push(await freePorts());

  expect(new Set(ranges).size).toBe(ranges.length);
});
