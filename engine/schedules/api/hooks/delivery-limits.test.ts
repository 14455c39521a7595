import { expect, test } from "bun:test";
import { V1_LEVEL } from "../../../model/feature-level.ts";
import { TestSchedule } from "../../../state/testing/test-schedule.ts";
import { deliveryCost, rejectBacklog } from "./delivery-limits.ts";

test("a delivery counts against the rate by all the copies of its body", () => {
  const { schedule } = new TestSchedule({}, V1_LEVEL);
  const jobs = Array.from({ length: 100 }, () => schedule.jobs).flat();

  expect(deliveryCost(schedule, new Uint8Array(8_192))).toBe(1);
  expect(deliveryCost({ ...schedule, jobs }, new Uint8Array(65_536))).toBeGreaterThan(100);
});

test("deliveries are rejected while the unfinished runs are too large", () => {
  const cluster = new TestSchedule({ overlap: "allow" }, V1_LEVEL);
  const check = () => rejectBacklog(cluster.state, cluster.schedule, 8_192);
  cluster.fire(1);
  expect(check()).toBeNull();

  cluster.fire(2);

  expect(check()).toMatchObject({ code: "overloaded" });
  cluster.exit(1, 0);
  expect(check()).toBeNull();
});
