import { describe, expect, test } from "bun:test";
import type { PeerId, UnixMillis } from "../model/ids.ts";
import { LogTime } from "./log-time.ts";
import { FakeCluster } from "./testing/fake-cluster.ts";

const HOUR = 3_600_000;
const NOON = 1_700_000_000_000;
const TEN_SECONDS = 10_000;

describe("the time of the log (S16)", () => {
  test.each([
    ["its own clock, when the others agree", 0, [0, 2_000, -2_000], 0],
    ["its own clock, when one of the others is wrong", 0, [0, 5 * HOUR, 300], 0],
    ["the majority's, when it is ahead", 3 * HOUR, [0, 0], 0],
    ["the majority's, when it is behind", -3 * HOUR, [0, 0], 0],
    ["the earliest of three clocks that disagree, and 10 s", 3 * HOUR, [HOUR, 0], TEN_SECONDS],
    ["the earlier of two clocks that disagree, and 10 s", 3 * HOUR, [0], TEN_SECONDS],
    ["its own clock, while no quorum has said anything", 3 * HOUR, [], 3 * HOUR],
  ])("is, for a leader, %s", (_, own, others, expected) => {
    const { time, hear } = start(own);

    for (const [position, aheadMillis] of others.entries()) hear(position + 2, aheadMillis);

    expect(time.at(0 as UnixMillis)).toBe((NOON + expected) as UnixMillis);
  });

  test("advances steadily when the leader's clock jumps", () => {
    const { time, hear, world } = start(0);
    hear(2, 0);
    hear(3, 0);
    const before = time.at(0 as UnixMillis);

    world.passedMillis = 60_000;
    world.aheadMillis = 5 * HOUR;
    hear(2, 0);
    hear(3, 0);
    const ahead = time.at(before);
    world.aheadMillis = -5 * HOUR;

    expect(ahead - before).toBe(60_000);
    expect(time.at(ahead)).toBe(ahead);
  });

  test("keeps advancing when the clocks are set back, and converges eventually", () => {
    const { time, world } = start(0);
    const before = time.at(0 as UnixMillis);

    world.aheadMillis = -60_000;
    world.passedMillis = 1_000;
    const after = time.at(before);
    world.passedMillis = 10 * 60_000;

    expect(after - before).toBe(900);
    expect(time.at(after)).toBe((NOON + 9 * 60_000) as UnixMillis);
  });

  test("stays bounded when a new voter leaves the known clocks short of a quorum", () => {
    const { time, hear } = start(3 * HOUR);
    hear(2, 0);

    time.onVoters([1, 2, 3, 4] as PeerId[]);

    expect(time.at(0 as UnixMillis)).toBe((NOON + TEN_SECONDS) as UnixMillis);
  });

  test("is never below what was applied", () => {
    const { time } = start(0);

    expect(time.at((NOON + HOUR) as UnixMillis)).toBe((NOON + HOUR) as UnixMillis);
  });

  test("ignores non-voters and peers that did not report a clock", () => {
    const { time, hear } = start(3 * HOUR);
    hear(7, 0);
    hear(8, 0);
    time.hear(2 as PeerId, 0 as UnixMillis);

    expect(time.at(0 as UnixMillis)).toBe((NOON + 3 * HOUR) as UnixMillis);
    time.onVoters([1, 7, 8] as PeerId[]);
    expect(time.agreement().strayClocks).toEqual([{ peer: 1 as PeerId, aheadMillis: 3 * HOUR }]);
  });

  test("does not count a server that has been silent toward the majority", () => {
    const { time, hear, world } = start(0);
    hear(2, 0);
    hear(3, HOUR);
    const before = time.agreement().areClocksSplit;

    world.passedMillis = 60_000;
    hear(3, HOUR);

    expect([before, time.agreement().areClocksSplit]).toEqual([false, true]);
  });

  test("follows a jump of all running servers, although one is down", () => {
    const { time, hear, world } = start(0);
    hear(3, 0);

    world.passedMillis = 60_000;
    world.aheadMillis = 5 * HOUR;
    hear(2, 5 * HOUR);

    expect(time.agreement()).toEqual({ strayClocks: [], areClocksSplit: false });
    expect(time.at(0 as UnixMillis)).toBe((NOON + 5 * HOUR + 60_000) as UnixMillis);
  });

  test("reports wrong clocks with their offset in whole milliseconds", () => {
    const { time, hear, world } = start(0);
    hear(2, -2 * HOUR);
    world.passedMillis = 0.25;
    expect(time.agreement().strayClocks).toEqual([{ peer: 1 as PeerId, aheadMillis: 2 * HOUR }]);

    hear(3, 9_000);

    expect(time.agreement().strayClocks).toEqual([{ peer: 2 as PeerId, aheadMillis: -2 * HOUR }]);
  });
});

test("a leader whose clock is hours ahead stamps with the time of the others", () => {
  const cluster = new FakeCluster(3);
  cluster.start();
  const next = cluster.nodes.find((node) => node !== cluster.leader());
  if (next === undefined) throw new Error("there is another node");
  const { replica, nodeId, peerId } = next;
  cluster.network.aheadMillis.set(peerId, 3 * HOUR);

  cluster.leader().replica.transferLeader(peerId, () => {});
  cluster.world.advanceUntil(() => cluster.leader() === next);
  const body = { kind: "undrain-node", nodeId } as const;
  replica.propose({ principal: "user/test:admin", body }, () => {});
  cluster.world.advance(1_000);

  const aheadMillis = replica.view.appliedAt - cluster.world.clock.now();
  expect(aheadMillis).toBeWithin(-2_000, 1);
});

/** Peer 1 of three voters, with its clock ahead by the given amount. */
function start(aheadMillis: number) {
  const world = { aheadMillis, passedMillis: 0 };
  const clock = {
    now: () => Math.floor(NOON + world.passedMillis + world.aheadMillis) as UnixMillis,
    monotonicMillis: () => world.passedMillis,
  };
  const time = new LogTime({ self: 1 as PeerId, clock, voters: [1, 2, 3] as PeerId[] });
  const hear = (peer: number, ahead: number): void => {
    time.hear(peer as PeerId, (NOON + world.passedMillis + ahead) as UnixMillis);
  };
  return { time, hear, world };
}
