import { expect, test } from "bun:test";
import { LedCluster, registration } from "../../leader/testing/led-cluster.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { node } from "../../state/testing/test-cluster.ts";
import { firingsOf, putNightly, scheduledJob } from "../../state/testing/test-schedule.ts";

test("a time waits for a silent node across a change of leader, and starts at its return", () => {
  const cluster = new LedCluster(3);
  for (const number of [1, 2, 3]) cluster.register(node(number), FEATURE_LEVEL);
  const wait = (seconds: number, heard: readonly number[]): void => {
    for (let left = seconds; left > 0; left--) {
      cluster.world.advance(1_000);
      for (const { duties } of cluster.led)
        for (const one of heard) duties.register(registration(node(one), FEATURE_LEVEL), () => {});
    }
  };
  const outcomes = () => firingsOf(cluster.leader().replica.view, "nightly").map((o) => o.outcome);
  wait(1, [1, 2, 3]);
  const { replica, peerId } = cluster.leader();
  const at = (replica.time() + 12_000) as UnixMillis;
  const jobs = [scheduledJob({ driver: "plain", require: [`node=${node(3)}`] })];
  const body = { ...putNightly({ when: { kind: "at", at }, jobs }), nextAt: at };
  replica.propose({ principal: "user/alice", body }, () => {});
  wait(13, [1, 2]);
  expect(outcomes()).toEqual(["waiting"]);

  cluster.network.cut(peerId);
  wait(20, [1, 2]);
  expect([outcomes(), cluster.liveness(node(3))]).toEqual([["waiting"], "alive"]);

  wait(1, [1, 2, 3]);
  cluster.world.advance(100);
  expect(outcomes()).toEqual(["started"]);
});

test("a stall of the leader does not end the absence of a silent node", () => {
  const cluster = new LedCluster(1);
  cluster.register(node(1), FEATURE_LEVEL);
  const { replica } = cluster.leader();
  const at = (replica.time() + 14_000) as UnixMillis;
  const jobs = [scheduledJob({ driver: "plain" })];
  const body = { ...putNightly({ when: { kind: "at", at }, jobs }), nextAt: at };
  replica.propose({ principal: "user/alice", body }, () => {});
  cluster.world.advance(15_000);
  const outcomes = () => firingsOf(replica.view, "nightly").map(({ outcome }) => outcome);
  expect(outcomes()).toEqual(["waiting"]);

  cluster.world.stall(2_500);
  cluster.world.advance(5_000);

  expect(outcomes()).toEqual(["waiting"]);
});

test("with overlap: allow and catch_up: none, a return starts only a time that is not late", () => {
  const cluster = new LedCluster(1);
  cluster.register(node(1), FEATURE_LEVEL);
  const { replica } = cluster.leader();
  const startsAt = (replica.time() + 20_000) as UnixMillis;
  const jobs = [scheduledJob({ driver: "plain" })];
  const order = putNightly({ overlap: "allow", catchUpMax: 0, startsAt, jobs });
  replica.propose({ principal: "user/alice", body: { ...order, nextAt: startsAt } }, () => {});
  const outcomes = () => firingsOf(replica.view, "nightly").map(({ outcome }) => outcome);

  cluster.world.advance(170_000);
  const whileAway = outcomes();
  cluster.register(node(1), FEATURE_LEVEL);
  cluster.world.advance(6_000);

  expect(whileAway).toEqual(["missed", "missed"]);
  expect(outcomes()).toEqual(["missed", "missed", "started"]);
});
