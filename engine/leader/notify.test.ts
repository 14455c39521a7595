import { expect, test } from "bun:test";
import type { JobSpec } from "../model/job-spec.ts";
import type { Message } from "../platform/notifier.ts";
import { FakeCluster } from "../replica/testing/fake-cluster.ts";
import type { SpecRecord } from "../state/cluster-state.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { NOTIFICATION } from "../state/notifications/notification.ts";
import { readDemand } from "../state/store/demand.ts";
import { job, nodeInfo, specWith } from "../state/testing/test-cluster.ts";
import { createLeaderDuties } from "./leader-duties.ts";
import { LEADER_DEFAULTS } from "./settings.ts";

const HOOK = "https://hooks.example.com/x";

/** Three servers. The leader notifies a receiver that responds with `problem`. */
class NotifyingCluster extends FakeCluster {
  readonly told: Message[] = [];
  problem: string | null = null;

  constructor() {
    super(3);
    const { clock, timers, random } = this.world;
    const notifier = {
      send: (message: Message, done: (problem: string | null) => void): void => {
        this.told.push(message);
        timers.soon(() => done(this.problem));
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
        results: { read: () => {} },
      });
    }
    this.start();
    for (const number of [1, 2, 3]) {
      this.run({
        kind: "register-node",
        node: nodeInfo(number, { featureLevel: 3, roles: ["server"] }),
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

  expect(cluster.told.map(({ jobs }) => jobs.map(({ id }) => id))).toEqual([[1, 2, 3].map(job)]);
  cluster.world.advance(60_000);
  expect(cluster.told).toHaveLength(1);
  expect(cluster.notifications).toBe(0);
});

test("an unavailable receiver is retried with backoff, also by the next leader", () => {
  const cluster = new NotifyingCluster();
  cluster.problem = "cannot connect to the webhook";
  cluster.end(1, [{ to: HOOK, when: "any", secret: "" }]);

  cluster.world.advance(60_000);
  expect(cluster.told).toHaveLength(3);
  cluster.problem = null;
  cluster.leader().replica.stop({ handOver: true }, () => {});
  cluster.world.advance(30_000);

  expect(cluster.told).toHaveLength(4);
  expect(cluster.notifications).toBe(0);
});

test("notifications in backoff are not decoded again for each new one", () => {
  const cluster = new NotifyingCluster();
  cluster.problem = "cannot connect to the webhook";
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
  Object.defineProperty(spec, "bytes", { get: read });

  for (const number of [2, 3, 4]) {
    forgetDecoded();
    cluster.end(number, [{ to: `${HOOK}/${number}`, when: "any", secret: "" }]);
    cluster.world.advance(2_100);
  }

  expect(cluster.told).toHaveLength(4);
  expect(reads).toBe(0);
});

/** Fills the cache of decoded specs with others, as when thousands of jobs have finished. */
function forgetDecoded(): void {
  for (let i = 0; i < 2_048; i++) specOf({ ...SPEC, hash: `${i}` });
}

const SPEC: SpecRecord = {
  bytes: encodeSpec(specWith()),
  hash: "",
  project: "",
  demandOf: () => readDemand(new Uint8Array(), ""),
};

test("a notification is not signed with a secret that the job's owner has lost since", () => {
  const cluster = new NotifyingCluster();
  const secret = { kind: "set-secret", name: "key", sealed: "x", sealedBy: "ca" } as const;
  cluster.run({ ...secret, users: ["test"], mayChangeAny: false });
  const hook = { to: HOOK, when: "failure", secret: "key" } as const;
  cluster.end(1, [hook]);
  cluster.world.advance(3_000);

  cluster.end(2, [hook]);
  cluster.run({ ...secret, users: ["other"], mayChangeAny: false });
  cluster.world.advance(3_000);

  expect(cluster.told.map((message) => message.secret?.name)).toEqual(["key", undefined]);
});

test("the notifications of a disabled user are dropped", () => {
  const cluster = new NotifyingCluster();
  cluster.end(1, [{ to: HOOK, when: "failure", secret: "" }]);
  const body = { kind: "set-user", name: "test", role: "", disabled: true } as const;

  cluster.leader().replica.propose({ principal: "user/root", body }, () => {});
  cluster.world.advance(3_000);

  expect([cluster.told, cluster.notifications]).toEqual([[], 0]);
});
