import { beforeEach, expect, test } from "bun:test";
import { err } from "../../lib/result.ts";
import { nlError } from "../../model/error-code.ts";
import type { AttemptId, NodeId } from "../../model/ids.ts";
import { NOTHING_RAN } from "../../model/jobs/run-facts.ts";
import { INSTANCE_IS_COPY } from "../../model/node/instance.ts";
import type { HostBeat, HostLink, HostOrders } from "../../platform/host-link.ts";
import type { Lease, TaskStatus } from "../../platform/task-host.ts";
import { LeaseProxy } from "./lease-proxy.ts";

const LEASE: Lease = {
  sentAtBootMillis: 0,
  termAfterMillis: 6_000,
  killAfterMillis: 9_000,
  servers: [{ nodeId: "n2" as NodeId, address: "127.0.0.1:1" }],
};
const NO_ORDERS: HostOrders = {
  servers: [],
  starts: [],
  queues: [],
  granted: true,
  stops: [],
  declines: [],
  settled: [],
};

/** A manual clock, and a leader that responds after `answerMillis`. */
class World {
  now = 0;
  hasAgent = false;
  answerMillis = 0;
  answer: HostOrders | null = NO_ORDERS;
  failure = nlError("no_leader", "");
  tasks: TaskStatus[] = [];
  readonly beats: HostBeat[] = [];
  readonly did: unknown[] = [];
  #timers: { readonly at: number; readonly callback: () => void }[] = [];

  readonly after = (millis: number, callback: () => void): (() => void) => {
    const timer = { at: this.now + millis, callback };
    this.#timers.push(timer);
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer);
    };
  };

  readonly link: HostLink = {
    holdTasks: (beat, done) => {
      this.beats.push(beat);
      const { answer } = this;
      this.after(this.answerMillis, () =>
        done(answer === null ? err(this.failure) : { ok: true, value: answer }),
      );
    },
  };

  pass(millis: number): void {
    const end = this.now + millis;
    for (;;) {
      const [next] = this.#timers.sort((left, right) => left.at - right.at);
      if (next === undefined || next.at > end) break;
      this.#timers.shift();
      this.now = Math.max(this.now, next.at);
      next.callback();
    }
    this.now = end;
  }
}

let world: World;
let leaseProxy: LeaseProxy;

beforeEach(() => {
  world = new World();
  leaseProxy = new LeaseProxy({
    nodeId: "n1" as NodeId,
    link: world.link,
    tasks: {
      list: () => world.tasks,
      stop: (stop) => world.did.push(stop),
      decline: (declined) => world.did.push(declined),
      renew: (lease) => world.did.push(lease),
    },
    lease: null,
    hasAgent: () => world.hasAgent,
    bootMillis: () => world.now,
    after: world.after,
  });
});

test("is silent while the agent renews the lease", () => {
  world.hasAgent = true;

  for (let beat = 0; beat < 10; beat++) {
    leaseProxy.onLease(LEASE);
    world.pass(2_000);
  }

  expect(world.beats).toEqual([]);
});

test("without an agent the lease is renewed from the send time of the call", () => {
  leaseProxy.onLease(LEASE);
  world.answerMillis = 300;

  world.pass(1_300);

  expect(world.did).toEqual([{ ...LEASE, sentAtBootMillis: 1_000 }]);
});

test("takes over from a connected but silent agent before its lease expires", () => {
  world.hasAgent = true;
  leaseProxy.onLease(LEASE);

  world.pass(3_900);
  expect(world.beats).toEqual([]);
  world.pass(900);

  expect(world.beats).toHaveLength(1);
});

test("a lease that is not granted expires, and the renewal is retried soon", () => {
  leaseProxy.onLease(LEASE);
  world.answer = null;

  world.pass(2_000);
  world.answer = { ...NO_ORDERS, granted: false };
  world.pass(1_000);

  expect(world.beats.length).toBeGreaterThan(8);
  expect(world.did).toEqual([]);
});

test("carries out the leader's orders, and reports a finished task until it is recorded", () => {
  const attemptId = "aaaaaaaaaaaa.1" as AttemptId;
  const ended = { attemptId, fence: 1, phase: "exited", ...NOTHING_RAN, end: "exited" } as const;
  const running = { ...ended, attemptId: "bbbbbbbbbbbb.1" as AttemptId, phase: "running" } as const;
  const stop = { attemptId: running.attemptId, reason: "cancelled", graceMillis: 5 } as const;
  const declined = { attemptId: "cccccccccccc.1" as AttemptId, fence: 7, end: "drained" } as const;
  world.tasks = [ended, running];
  world.answer = { ...NO_ORDERS, stops: [stop], declines: [declined], settled: [attemptId] };
  leaseProxy.onLease(LEASE);

  world.pass(2_000);

  expect(world.beats.map(({ tasks }) => tasks)).toEqual([[running, ended], [running]]);
  expect(world.did.slice(0, 3)).toEqual([expect.objectContaining(LEASE_TIMES), stop, declined]);
});

test("stops the tasks of a rejected copy, and of no other host whose call fails", () => {
  const attemptId = "aaaaaaaaaaaa.1" as AttemptId;
  world.tasks = [{ attemptId, fence: 1, phase: "running", ...NOTHING_RAN, end: null }];
  world.answer = null;
  world.failure = nlError("refused", "");
  leaseProxy.onLease(LEASE);

  world.pass(2_000);
  expect(world.did).toEqual([]);
  world.failure = nlError(INSTANCE_IS_COPY, "");
  world.pass(200);

  expect(world.did).toEqual([{ attemptId, reason: "lease", graceMillis: 3_000 }]);
});

const LEASE_TIMES = { termAfterMillis: 6_000, killAfterMillis: 9_000 };
