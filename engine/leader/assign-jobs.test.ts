import { describe, expect, test } from "bun:test";
import { err } from "../lib/result.ts";
import { type JobId, NOBODY } from "../model/ids.ts";
import type { CommandBody } from "../state/command.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { specWith } from "../state/testing/test-cluster.ts";
import { LEADER_DEFAULTS } from "./settings.ts";
import { LedCluster, numbered, registration } from "./testing/led-cluster.ts";

describe("a small job", () => {
  test("is placed though thousands of jobs that no node can take are ahead of it", () => {
    const cluster = new LedCluster(1);
    cluster.register("n1");
    const { replica } = cluster.leading().node;
    const submit = (first: number, count: number, cpuMillis: number): void => {
      const resources = { cpuMillis, memoryBytes: 2 ** 23, pids: 1 };
      const spec = encodeSpec(specWith({ resources }));
      const jobs = Array.from({ length: count }, (_, i) => ({ jobId: numbered(first + i), spec }));
      replica.propose({ principal: "user/alice", body: { kind: "submit-jobs", jobs } }, () => {});
      cluster.world.advance(20);
    };

    for (let first = 0; first < 5_000; first += 1_000) submit(first, 1_000, 64_000);
    submit(5_000, 1, 100);
    cluster.world.advance(1_000);

    expect(replica.view.jobs.get(numbered(5_000))?.state).toBe("assigned");
  });
});

test("jobs that arrive one by one share a plan in a large cluster", () => {
  const cluster = new LedCluster(1);
  const { node, duties } = cluster.leading();
  for (let number = 1; number <= 200; number++) {
    const worker = { ...registration(`w${number}`), roles: ["worker"], peerId: NOBODY } as const;
    duties.register({ ...worker, storeId: `store-w${number}` }, () => {});
  }
  cluster.world.advance(200);
  const spec = encodeSpec(specWith({}));
  const ids = Array.from({ length: 100 }, (_, number) => numbered(number));

  for (const jobId of ids) {
    const body = { kind: "submit-jobs", jobs: [{ jobId, spec }] } as const;
    node.replica.propose({ principal: "user/alice", body }, () => {});
    cluster.world.advance(2);
  }
  cluster.world.advance(50);

  const fences = ids.map((id) => node.replica.view.attemptsOf(id)[0]?.fence);
  expect(fences).not.toContain(undefined);
  expect(new Set(fences).size).toBeLessThanOrEqual(12);
});

test("a plan that the log rejected is made again", () => {
  const cluster = new LedCluster(1);
  cluster.register("n1");
  const { replica } = cluster.leading().node;
  const propose = replica.propose.bind(replica);
  let plans = 0;
  replica.propose = (proposal, done) => {
    if (proposal.body.kind !== "assign-attempts" || ++plans > 1) propose(proposal, done);
    else cluster.world.timers.soon(() => done(err({ kind: "overloaded" })));
  };
  const jobs = [{ jobId: numbered(1), spec: encodeSpec(specWith({})) }];

  replica.propose({ principal: "user/alice", body: { kind: "submit-jobs", jobs } }, () => {});
  cluster.world.advance(LEADER_DEFAULTS.planRetryMillis + 100);

  expect(plans).toBe(2);
  expect(replica.view.jobs.get(numbered(1))?.state).toBe("assigned");
});

test("raising a quota starts the user's jobs without any other event", () => {
  const cluster = new LedCluster(3);
  for (const nodeId of ["n1", "n2", "n3"]) cluster.register(nodeId);
  const { replica } = cluster.leading().node;
  const run = (body: CommandBody): void => {
    replica.propose({ principal: "user/alice", body }, () => {});
    cluster.world.advance(100);
  };
  const jobs = [1, 2].map((number) => ({
    jobId: numbered(number),
    spec: encodeSpec(specWith()),
  }));
  const assigned = (): number => replica.view.counts.assigned;

  run({ kind: "set-quota", user: "alice", running: 1, jobs: 0, share: 0 });
  run({ kind: "submit-jobs", jobs });
  expect(assigned()).toBe(1);
  run({ kind: "set-quota", user: "alice", running: 2, jobs: 0, share: 0 });

  expect(assigned()).toBe(2);
});

test("a submission is acknowledged before the job is scheduled", () => {
  const cluster = new LedCluster(3);
  cluster.register("n2");
  const { replica } = cluster.leading().node;
  const order: string[] = [];
  const original = replica.propose.bind(replica);
  replica.propose = (proposal, done) => {
    if (proposal.body.kind === "assign-attempts") order.push("placed");
    original(proposal, done);
  };

  const jobs = [{ jobId: numbered(1), spec: encodeSpec(specWith()) }];
  replica.propose({ principal: "user/alice", body: { kind: "submit-jobs", jobs } }, () => {
    // Responses written in this turn are sent at its end.
    cluster.world.timers.soon(() => order.push("answered"));
  });
  cluster.world.advance(100);

  expect(order).toEqual(["answered", "placed"]);
});

describe("new jobs after a node's process exited", () => {
  test("go to the responsive nodes long before that node is lost", () => {
    const cluster = new LedCluster(3);
    for (const nodeId of ["n1", "n2", "n3"]) cluster.register(nodeId);
    const { node } = cluster.leading();
    const lost = cluster.nodes.find(({ nodeId }) => nodeId !== node.nodeId) ?? node;
    cluster.network.cut(lost.peerId);
    cluster.world.advance(4_000);

    const jobs = Array.from({ length: 2 }, (_, i) => `00000000000${i}` as JobId);
    const spec = encodeSpec(specWith());
    const body = { kind: "submit-jobs", jobs: jobs.map((jobId) => ({ jobId, spec })) } as const;
    node.replica.propose({ principal: "user/test:admin", body }, () => {});
    cluster.world.advance(200);

    const placedOn = jobs.map((id) => node.replica.view.jobs.get(id)?.run?.nodeId);
    expect(placedOn).not.toContain(undefined);
    expect(placedOn).not.toContain(lost.nodeId);
  });
});

test("a plan whose outcome is unknown is not followed by another for the same slot", () => {
  const cluster = new LedCluster(3);
  cluster.register("n1");
  const { replica } = cluster.leading().node;
  const propose = replica.propose.bind(replica);
  const submit = (number: number, priority: number): void => {
    const jobs = [{ jobId: numbered(number), spec: encodeSpec(specWith({ priority })) }];
    propose({ principal: "user/alice", body: { kind: "submit-jobs", jobs } }, () => {});
  };
  replica.propose = (proposal, done) => {
    replica.propose = propose;
    // The next plan would see this job, but not yet the assignment of the first.
    submit(2, 100);
    cluster.world.timers.after(20, () => {
      for (const { store } of cluster.nodes) store.writeMillis = 400;
      propose(proposal, () => {});
      cluster.world.timers.after(50, () => done(err({ kind: "indefinite" })));
    });
  };

  submit(1, 0);
  cluster.world.advance(3_000);

  expect(replica.view.counts.assigned).toBe(1);
});
