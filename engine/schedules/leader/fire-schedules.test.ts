import { describe, expect, test } from "bun:test";
import { createLeaderDuties } from "../../leader/leader-duties.ts";
import { LEADER_DEFAULTS } from "../../leader/settings.ts";
import { FEATURE_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { FakeCluster, type FakeNode } from "../../replica/testing/fake-cluster.ts";
import type { CommandBody } from "../../state/command.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { nodeInfo, specWith } from "../../state/testing/test-cluster.ts";
import { firingsOf } from "../../state/testing/test-schedule.ts";
import type { When } from "../model/schedule.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";
import { AT_ONCE_MAX } from "./fire-schedules.ts";
import { nextFiring } from "./next-firing.ts";

const MINUTE = 60_000;
/** The initial wall-clock time of a fake world, 20 s before a whole minute. */
const START = 1_700_000_000_000;
const EVERY_MINUTE: When = { kind: "cron", cron: "* * * * *" };

/** Three servers with one schedule. */
class Scheduled extends FakeCluster {
  constructor(change: Partial<Schedule> = {}) {
    super(3);
    const { clock, timers, random } = this.world;
    for (const { replica, nodeId } of this.nodes) {
      const platform = { clock, timers, random, logger: { log: () => {} } };
      const options = {
        nodeId,
        version: "test",
        replica,
        ...platform,
        notifier: { send: () => {} },
      };
      const leaderLink = { greet: (_: unknown, done: () => void) => timers.soon(done) };
      const isDiskLow = () => false;
      createLeaderDuties({
        ...options,
        isDiskLow,
        results: { read: () => {}, readBlob: () => {} },
        leaderLink,
        settings: LEADER_DEFAULTS,
      });
    }
    this.start();
    for (const number of [1, 2, 3]) {
      const node = nodeInfo(number, { featureLevel: FEATURE_LEVEL, roles: ["server"] });
      this.run({ kind: "register-node", node });
    }
    this.world.advance(20);
    const jobs = [{ name: "build", spec: encodeSpec(specWith()), secrets: [] }];
    const order = { ...sample(EVERY_MINUTE), overlap: "allow", ...change, jobs } as const;
    this.run({
      kind: "put-schedule",
      name: "minutely",
      paused: false,
      mayUseAll: false,
      order,
      nextAt: (Math.ceil(this.world.clock.now() / MINUTE) * MINUTE) as UnixMillis,
    });
  }

  run(body: CommandBody): void {
    this.leader().replica.propose({ principal: "user/test", body }, () => {});
    this.world.advance(5);
  }

  /** The firings, in minutes since the first whole minute, grouped by outcome. */
  history({ replica }: FakeNode = this.leader()): readonly string[] {
    return firingsOf(replica.view, "minutely").map(({ instant, outcome }) => {
      return `${outcome} ${(instant - START - 40_000) / MINUTE}`;
    });
  }
}

const sample = (when: When) => ({
  when,
  timezone: "UTC",
  startsAt: START as UnixMillis,
  overlap: "skip" as const,
  catchUpMax: 1,
  jitterMillis: 0,
});

describe("a schedule", () => {
  test("fires at each of its times, and continues under another leader", () => {
    const cluster = new Scheduled();

    cluster.world.advance(2 * MINUTE);
    cluster.network.cut(cluster.leader().peerId);
    cluster.world.advance(3 * MINUTE);

    const { view } = cluster.leader().replica;
    const outcomes = cluster.history();
    expect(outcomes.length).toBeGreaterThanOrEqual(4);
    expect(outcomes).toEqual(outcomes.map((_, i) => `started ${i}`));
    expect(view.jobs.size).toBe(outcomes.length);
  });

  test("S16: waits for a majority of clocks, then starts the latest missed firing", () => {
    const cluster = new Scheduled();
    cluster.world.advance(MINUTE);
    const before = cluster.history();
    const follower = cluster.nodes.find((node) => node !== cluster.leader());
    if (follower === undefined) throw new Error("there are others");

    cluster.network.aheadMillis.set(follower.peerId, 3_600_000);
    cluster.network.aheadMillis.set(cluster.leader().peerId, -3_600_000);
    cluster.world.advance(3 * MINUTE);
    const meanwhile = cluster.history();
    cluster.network.aheadMillis.set(follower.peerId, 0);
    cluster.world.advance(5_000);

    expect(before).toEqual(["started 0"]);
    expect(meanwhile).toEqual(before);
    expect(cluster.history()).toEqual(["started 0", "missed 1", "started 3"]);
  });

  test("S16: continues after the clocks were set back, and starts nothing twice", () => {
    const cluster = new Scheduled();
    cluster.world.jumpWall(3 * MINUTE);
    cluster.world.advance(10_000);
    const whileWrong = cluster.history();

    cluster.world.jumpWall(-3 * MINUTE);
    cluster.world.advance(3 * MINUTE);
    const corrected = cluster.history();
    cluster.world.advance(MINUTE);

    expect(whileWrong).toEqual(["missed 0", "started 2"]);
    expect(corrected).toEqual(["started 0", "started 1", "skipped 2"]);
    expect(cluster.history()).toEqual([...corrected, "started 3"]);
  });

  test("that queues starts the next firing as soon as the previous one finishes", () => {
    const cluster = new Scheduled({ overlap: "queue" });
    cluster.world.advance(2 * MINUTE);
    const [first] = cluster.leader().replica.view.jobs.keys();
    if (first === undefined) throw new Error("the first instant has started");

    expect(cluster.history()).toEqual(["started 0", "waiting 1"]);
    cluster.run({ kind: "cancel-job", jobId: first });
    cluster.world.advance(50);

    expect(cluster.history()).toEqual(["started 0", "started 1"]);
  });
});

test("schedules that are due at once all fire, and few of their entries are in flight", () => {
  const cluster = new Scheduled();
  const { replica } = cluster.leader();
  const { jobs, nextAt } = replica.view.records(SCHEDULE).get("minutely") as Schedule;
  const count = 3 * AT_ONCE_MAX;
  for (let i = 1; i < count; i++) {
    const definition = { order: { ...sample(EVERY_MINUTE), jobs }, nextAt };
    cluster.run({
      kind: "put-schedule",
      name: `s${i}`,
      paused: false,
      mayUseAll: false,
      ...definition,
    });
  }
  const propose = replica.propose.bind(replica);
  let [inFlight, most] = [0, 0];
  replica.propose = (command, done) => {
    if (command.body.kind !== "fire-schedule") return propose(command, done);
    most = Math.max(most, ++inFlight);
    return propose(command, (proposed) => {
      inFlight -= 1;
      done(proposed);
    });
  };

  cluster.world.advance((nextAt ?? 0) - cluster.world.clock.now() + 200);

  expect(replica.view.jobs.size).toBe(count);
  expect(most).toBe(AT_ONCE_MAX);
});

describe("a missed firing", () => {
  const at = (minute: number): UnixMillis => (START + 40_000 + minute * MINUTE) as UnixMillis;
  const schedule = (change: Partial<Schedule>): Schedule => ({
    ...sample(EVERY_MINUTE),
    id: "minutely",
    paused: false,
    principal: "user/test",
    mayUseAll: false,
    jobs: [],
    revision: 1 as Schedule["revision"],
    updatedAt: at(0),
    nextAt: at(0),
    lastAt: at(-1),
    createdIndex: 0 as Schedule["createdIndex"],
    parameters: "",
    source: "",
    description: "",
    noSuccessForMillis: 0,
    runningForMillis: 0,
    alertFailing: false,
    waiting: [],
    running: [],
    history: [],
    ...change,
  });
  const afterTenMinutes = (at(10) + 2_000) as UnixMillis;

  test.each([
    [{ catchUpMax: 1 }, { starts: true, instant: at(10), nextAt: at(11), missedAt: at(0) }],
    [{ catchUpMax: 3 }, { starts: true, instant: at(8), nextAt: at(9), missedAt: at(0) }],
    [{ catchUpMax: 100 }, { starts: true, instant: at(0), nextAt: at(1), missedAt: null }],
    // The last one is not late yet.
    [{ catchUpMax: 0 }, { starts: true, instant: at(10), nextAt: at(11), missedAt: at(0) }],
  ])("is decided by %j", (change, expected) => {
    expect(nextFiring(schedule(change), afterTenMinutes, true)).toMatchObject(expected);
  });

  test("is skipped without catch-up, but a leader change does not count as a miss", () => {
    const daily = { when: { kind: "cron", cron: "40 * * * *" }, catchUpMax: 0 } as const;
    const [soon, late] = [at(0.5), at(20)].map((now) => nextFiring(schedule(daily), now, true));

    expect(soon).toMatchObject({ starts: true, instant: at(0), missedAt: null });
    expect(late).toMatchObject({ starts: false, instant: at(0), missedAt: at(0) });
  });

  test("does not occur for a paused schedule, or one delayed by its own settings", () => {
    const jittery = schedule({ jitterMillis: 50_000 });
    const delayed = nextFiring(jittery, at(0), true);

    expect(nextFiring(schedule({ paused: true }), afterTenMinutes, true).kind).toBe("wait");
    expect(delayed).toEqual(nextFiring(jittery, at(0), true));
    expect(delayed.kind === "wait" && delayed.until).toBeGreaterThan(at(0));
    expect(delayed.kind === "wait" && delayed.until).toBeLessThan(at(0) + 50_000);
  });
});
