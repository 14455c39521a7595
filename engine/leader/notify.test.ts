import { expect, test } from "bun:test";
import type { JobSpec } from "../model/job-spec.ts";
import { type DeliveryError, type Message, temporaryError } from "../platform/notifier.ts";
import { FakeCluster } from "../replica/testing/fake-cluster.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { FAILING_RECEIVER } from "../state/notifications/failing-receiver.ts";
import { NOTIFICATION } from "../state/notifications/notification.ts";
import { SpecTable } from "../state/store/spec-table.ts";
import { job, nodeInfo, specWith } from "../state/testing/test-cluster.ts";
import { createLeaderDuties } from "./leader-duties.ts";
import { LEADER_DEFAULTS } from "./settings.ts";

const HOOK = "https://hooks.example.com/x";
const ON_FAILURE = { to: HOOK, when: "failure", secret: "" } as const;
const UNREACHABLE = temporaryError("cannot connect to the webhook");

/** Three servers. The leader notifies a receiver that responds with `error`. */
class NotifyingCluster extends FakeCluster {
  readonly sent: Message[] = [];
  error: DeliveryError | null = null;

  constructor() {
    super(3);
    const { clock, timers, random } = this.world;
    const notifier = {
      send: (message: Message, done: (error: DeliveryError | null) => void): void => {
        this.sent.push(message);
        timers.soon(() => done(this.error));
      },
    };
    for (const { replica, nodeId } of this.nodes) {
      createLeaderDuties({
        nodeId,
        version: "test",
        replica,
        clock,
        timers,
        random,
        notifier,
        logger: { log: () => {} },
        leaderLink: { greet: (_, done) => timers.soon(done) },
        settings: LEADER_DEFAULTS,
        isDiskLow: () => false,
        results: { read: () => {}, readBlob: () => {} },
      });
    }
    this.start();
    for (const number of [1, 2, 3]) {
      this.run({
        kind: "register-node",
        node: nodeInfo(number, { roles: ["server"] }),
      });
    }
    this.world.advance(1_000);
  }

  run(body: Parameters<FakeCluster["nodes"][0]["replica"]["propose"]>[0]["body"]): void {
    this.leader().replica.propose({ principal: "user/test", body }, () => {});
    this.world.advance(5);
  }

  /** A job that is cancelled at once: it did not complete. */
  end(number: number, notify: JobSpec["notify"]): void {
    const spec = encodeSpec(specWith({ notify }));
    this.run({ kind: "submit-jobs", jobs: [{ jobId: job(number), spec }] });
    this.run({ kind: "cancel-job", jobId: job(number) });
  }

  /** Steps 1, 2, … of one flow, which have no dependencies and stay pending. */
  submitFlow(specs: readonly Partial<JobSpec>[]): void {
    const jobs = specs.map((spec, i) => ({
      name: `step${i + 1}`,
      jobId: job(i + 1),
      spec: encodeSpec(specWith(spec)),
    }));
    this.run({
      kind: "submit-flow",
      flow: { flowId: job(99), name: "etl", jobs },
      mayUseAll: false,
    });
  }

  get failing() {
    return [...this.leader().replica.view.records(FAILING_RECEIVER).values()];
  }

  get notifications(): number {
    return this.leader().replica.view.records(NOTIFICATION).size;
  }
}

test("many finished jobs share one notification; a success-only receiver gets none", () => {
  const cluster = new NotifyingCluster();
  const hook = { to: HOOK, when: "failure", secret: "" } as const;

  for (const number of [1, 2, 3]) cluster.end(number, [hook, { ...hook, when: "success" }]);
  expect(cluster.notifications).toBe(3);
  cluster.world.advance(5_000);

  expect(cluster.sent.map(({ jobs }) => jobs.map(({ id }) => id))).toEqual([[1, 2, 3].map(job)]);
  cluster.world.advance(60_000);
  expect(cluster.sent).toHaveLength(1);
  expect(cluster.notifications).toBe(0);
});

test("an unavailable receiver is retried with backoff, also by the next leader", () => {
  const cluster = new NotifyingCluster();
  cluster.error = UNREACHABLE;
  cluster.end(1, [{ to: HOOK, when: "any", secret: "" }]);

  cluster.world.advance(60_000);
  expect(cluster.sent).toHaveLength(3);
  cluster.error = null;
  cluster.leader().replica.stop({ handOver: true }, () => {});
  cluster.world.advance(30_000);

  expect(cluster.sent).toHaveLength(4);
  expect(cluster.notifications).toBe(0);
});

test("notifications in backoff are not decoded again for each new one", () => {
  const cluster = new NotifyingCluster();
  cluster.error = UNREACHABLE;
  cluster.end(1, [{ to: HOOK, when: "any", secret: "" }]);
  // The next spec is compared with the last one.
  cluster.end(9, []);
  cluster.world.advance(2_500);
  const spec = cluster.leader().replica.view.jobs.get(job(1))?.spec;
  if (spec === undefined) throw new Error("it is there");
  const { bytes } = spec;
  let reads = 0;
  const read = (): Uint8Array => {
    reads += 1;
    return bytes;
  };
  // First, because eviction reads the size of the spec.
  forgetDecoded();
  Object.defineProperty(spec, "bytes", { get: read });

  for (const number of [2, 3, 4]) {
    forgetDecoded();
    cluster.end(number, [{ to: `${HOOK}/${number}`, when: "any", secret: "" }]);
    cluster.world.advance(2_100);
  }

  expect(cluster.sent).toHaveLength(4);
  expect(reads).toBe(0);
});

/** Fills the cache of decoded specs with others, as when thousands of jobs have finished. */
function forgetDecoded(): void {
  const specs = new SpecTable();
  for (let i = 0; i < 2_048; i++) specOf(specs.intern(encodeSpec(specWith({ name: `${i}` }))));
}

test("a notification waits while its owner may not use its secret, and is never unsigned", () => {
  const cluster = new NotifyingCluster();
  const secret = { kind: "set-secret", name: "key", sealed: "x", sealedBy: "ca" } as const;
  cluster.run({ ...secret, users: ["test"], mayChangeAny: false });
  const hook = { to: HOOK, when: "failure", secret: "key" } as const;
  cluster.end(1, [hook]);
  cluster.world.advance(3_000);

  cluster.end(2, [hook]);
  cluster.run({ ...secret, users: ["other"], mayChangeAny: false });
  cluster.world.advance(3_000);

  expect(cluster.sent.map((message) => message.secret?.name)).toEqual(["key"]);
  expect(cluster.failing).toMatchObject([{ problem: expect.stringContaining("signing secret") }]);

  cluster.run({ ...secret, users: ["test"], mayChangeAny: false });
  cluster.world.advance(20_000);

  expect(cluster.sent.map((message) => message.secret?.name)).toEqual(["key", "key"]);
  expect(cluster.failing).toEqual([]);
});

test("a URL is not taken from a secret that the owner may no longer use", () => {
  const cluster = new NotifyingCluster();
  const secret = { kind: "set-secret", name: "chat", sealed: "x", sealedBy: "ca" } as const;
  cluster.run({ ...secret, users: ["test"], mayChangeAny: false });

  cluster.end(1, [{ ...ON_FAILURE, to: "secret:chat" }]);
  cluster.run({ ...secret, users: ["other"], mayChangeAny: false });
  cluster.world.advance(3_000);

  expect(cluster.sent).toEqual([]);
  expect(cluster.failing).toMatchObject([{ host: "secret:chat", dropped: 0 }]);
});

test("the notifications of a disabled user are dropped", () => {
  const cluster = new NotifyingCluster();
  cluster.end(1, [{ to: HOOK, when: "failure", secret: "" }]);
  const body = { kind: "set-user", name: "test", role: "", disabled: true } as const;

  cluster.leader().replica.propose({ principal: "user/root", body }, () => {});
  cluster.world.advance(3_000);

  expect([cluster.sent, cluster.notifications]).toEqual([[], 0]);
});

test("removing a job keeps its undelivered notification", () => {
  const cluster = new NotifyingCluster();
  cluster.end(1, [ON_FAILURE]);

  cluster.run({ kind: "remove-job", jobId: job(1) });
  expect(cluster.leader().replica.view.jobs.has(job(1))).toBe(false);
  cluster.world.advance(3_000);

  expect(cluster.sent).toMatchObject([{ jobs: [{ id: job(1), state: "cancelled" }] }]);
});

test("a rejected message is dropped and recorded, until a later one is delivered", () => {
  const cluster = new NotifyingCluster();
  cluster.error = { problem: "status 404", isPermanent: true, retryAfterMillis: 0 };
  cluster.end(1, [ON_FAILURE]);

  cluster.world.advance(60_000);
  expect([cluster.sent.length, cluster.notifications]).toEqual([1, 0]);
  expect(cluster.failing).toMatchObject([{ host: "hooks.example.com", dropped: 1 }]);

  cluster.error = null;
  cluster.end(2, [ON_FAILURE]);
  cluster.world.advance(3_000);
  expect([cluster.sent.length, cluster.failing]).toEqual([2, []]);
});

test("Retry-After also delays new notifications, and the next leader", () => {
  const cluster = new NotifyingCluster();
  cluster.error = { problem: "status 429", isPermanent: false, retryAfterMillis: 90_000 };
  cluster.end(1, [ON_FAILURE]);
  cluster.world.advance(30_000);
  cluster.error = null;

  cluster.end(2, [ON_FAILURE]);
  cluster.leader().replica.stop({ handOver: true }, () => {});
  cluster.world.advance(60_000);
  expect(cluster.sent).toHaveLength(1);
  cluster.world.advance(10_000);

  expect(cluster.sent.map(({ jobs }) => jobs.length)).toEqual([1, 2]);
});

test("steps that fail at different times are reported in one message when the flow ends", () => {
  const cluster = new NotifyingCluster();
  const step = { notify: [ON_FAILURE], env: { NL_PARAM_region: "eu" } };
  cluster.submitFlow([step, step]);

  for (const number of [1, 2]) {
    cluster.run({ kind: "cancel-job", jobId: job(number) });
    cluster.world.advance(30_000);
  }

  const context = { flowState: "cancelled", parameters: { region: "eu" } };
  expect(cluster.sent.map(({ jobs }) => jobs)).toMatchObject([
    ["step1", "step2"].map((name) => ({ ...context, flow: { name: "etl", step: name } })),
  ]);
});

test("a failure waits at most five minutes for its flow, and other notifications do not wait", () => {
  const cluster = new NotifyingCluster();
  cluster.submitFlow([{ notify: [ON_FAILURE, { to: "command", when: "any", secret: "" }] }, {}]);
  cluster.run({ kind: "cancel-job", jobId: job(1) });

  cluster.world.advance(295_000);
  expect(cluster.sent.map(({ to }) => to)).toEqual(["command"]);
  cluster.world.advance(10_000);

  expect(cluster.sent.at(1)).toMatchObject({ to: HOOK, jobs: [{ flowState: "running" }] });
});
