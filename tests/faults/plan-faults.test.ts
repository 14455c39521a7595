import { expect, test } from "bun:test";
import { NODES, SERVERS } from "./node-names.ts";
import { planFaults } from "./plan-faults.ts";

const plans = Array.from({ length: 20 }, (_, seed) => planFaults(seed, 42_000));

test("a seed always gives the same plan, and no other seed gives it", () => {
  expect(plans[7]).toEqual(planFaults(7, 42_000));
  expect(new Set(plans.map((plan) => JSON.stringify(plan))).size).toBe(plans.length);
});

test("only one lane has faults of servers, so a majority always remains", () => {
  const counts = plans.map(
    ({ lanes }) => lanes.filter((steps) => steps.some(({ node }) => SERVERS.includes(node))).length,
  );

  expect(new Set(counts)).toEqual(new Set([1]));
});

test("an odd seed upgrades every node once", () => {
  const upgraded = plans[1]?.upgrade.filter(({ faults }) => faults.includes("upgrade"));

  expect(upgraded?.map(({ node }) => node).sort()).toEqual([...NODES]);
});
