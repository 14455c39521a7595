import { describe, expect, test } from "bun:test";
import type { NodeId } from "../../model/ids.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { OUTSIDE_SANDBOX } from "../../model/jobs/redacted.ts";
import type { Attempt, Job } from "../../state/cluster-state.ts";
import type { AttemptReport, CommandBody } from "../../state/command.ts";
import { fractionOf } from "../../state/hash/record-hash.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { job, node, reportOf, specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import { PLAN_LIMITS, plan } from "../plan.ts";
import { WhyWaiting } from "../why-waiting.ts";
import { RETRY_WAIT_MILLIS } from "./avoided-nodes.ts";
import { NodeFailures } from "./node-failures.ts";
import { FAILURES_KEPT_MILLIS } from "./streaks.ts";

/** How an attempt goes: it ends after `millis`, and has started unless `detail` says why not. */
type Fate = { readonly millis: number; readonly exitCode?: number; readonly detail?: string };

const NONE = new Set<NodeId>();
const STEP_MILLIS = 20;
const WORKS: Fate = { millis: 500 };
const FAILS: Fate = { millis: 20, exitCode: 1 };
const NO_VOLUME: Fate = { millis: 20, detail: "volumes: /data does not exist on this node" };

const retries = (count: number): Partial<JobSpec> => ({
  retries: { ...SPEC_DEFAULTS.retries, count, backoffMillis: 100 },
});
const array = (count: number): Partial<JobSpec> => ({
  array: { count, maxParallel: 0, items: [], only: [] },
});
const onN1 =
  (fate: Fate, otherwise = WORKS) =>
  (attempt: Attempt) =>
    attempt.nodeId === "n1" ? fate : otherwise;

/** A leader and nodes of four slots, on virtual time. */
class World {
  readonly cluster: TestCluster;
  readonly failures = new NodeFailures();
  fateOf: (attempt: Attempt, job: Job) => Fate;
  avoids = true;
  #submitted = 0;

  constructor(nodes: number, fateOf: World["fateOf"]) {
    this.cluster = new TestCluster({ nodes });
    this.fateOf = fateOf;
  }

  get input() {
    const { state: view, now } = this.cluster;
    const avoidances = this.avoids ? this.failures.avoidances(now) : [];
    return { view, now, suspects: NONE, lowOnDisk: NONE, avoidances };
  }

  get report() {
    return this.failures.reports(this.cluster.now).get(node(1));
  }

  submit(count: number, change: Partial<JobSpec> = {}, principal = "user/alice"): void {
    const spec = encodeSpec(specWith(change));
    const jobs = Array.from({ length: count }, () => ({ jobId: job(++this.#submitted), spec }));
    this.#apply({ kind: "submit-jobs", jobs }, principal);
  }

  /** Repeats the last submission. */
  rerun(change: Partial<JobSpec>): void {
    const [rerunOf, jobId] = [job(this.#submitted), job(++this.#submitted)];
    const spec = encodeSpec(specWith(change));
    this.#apply({ kind: "submit-jobs", jobs: [{ jobId, spec, rerunOf }] });
  }

  count(isCounted: (job: Job) => boolean): number {
    const jobs = [...this.cluster.state.jobs.values()];
    return jobs.filter((one) => !one.links?.elements && isCounted(one)).length;
  }

  get failed(): number {
    return this.count(({ state }) => state === "failed");
  }

  /** Runs until all jobs have finished, or for `millisMax`. Returns the time that has passed. */
  run(millisMax = 600_000, stepMillis = STEP_MILLIS): number {
    for (let millis = 0; millis < millisMax; millis += stepMillis) {
      const { counts } = this.cluster.state;
      if (counts.pending + counts.assigned + counts.running === 0) return millis;
      this.#assign();
      this.cluster.wait(stepMillis);
      this.#report();
    }
    return millisMax;
  }

  #assign(): void {
    const policy = { policy: "least-loaded", limits: PLAN_LIMITS } as const;
    const { assignments, trials } = plan({
      ...this.input,
      ...policy,
      unanswering: NONE,
      inFlight: [],
    });
    this.failures.onTrials(trials, this.cluster.now);
    if (assignments.length > 0) this.#apply({ kind: "assign-attempts", assignments });
  }

  #report(): void {
    const { state } = this.cluster;
    const live = [...state.nodes.keys()].flatMap((id) => state.liveAttempts(id));
    const reports = live.flatMap((attempt) => this.#progress(attempt) ?? []);
    if (reports.length > 0) this.#apply({ kind: "report-attempts", reports });
  }

  #progress(attempt: Attempt): AttemptReport | null {
    const { state, now: finishedAt } = this.cluster;
    const {
      millis,
      exitCode = 0,
      detail,
    } = this.fateOf(attempt, state.jobs.get(attempt.jobId) as Job);
    const startedAt = attempt.assignedAt;
    if (detail !== undefined) return reportOf(attempt, { end: "not-started", detail, finishedAt });
    if (finishedAt - startedAt >= millis)
      return reportOf(attempt, { end: "exited", exitCode, startedAt, finishedAt });
    return attempt.state === "running" ? null : reportOf(attempt, { phase: "running", startedAt });
  }

  #apply(body: CommandBody, principal = "user/alice"): void {
    this.failures.onFacts(this.cluster.change(body, { principal }).facts, this.cluster.state);
  }
}

describe("an array on three nodes, of which one fails every element at once", () => {
  test.each([
    { retried: 1, lostMax: 0 },
    { retried: 0, lostMax: 10 },
  ])("loses at most $lostMax of 200 items with $retried retries", ({ retried, lostMax }) => {
    const world = new World(3, onN1(FAILS));
    world.submit(1, { ...array(200), ...retries(retried) });

    world.run();

    expect(world.count(({ state }) => state === "completed")).toBeGreaterThanOrEqual(200 - lostMax);
    expect(world.report?.isFailing).toBe(true);
    expect(world.report?.evidence).toMatch(/^\d+ elements of test failed in a row .*exit 1/);
  });

  test("keeps its reruns off that node", () => {
    const world = new World(3, onN1(FAILS));
    world.submit(1, array(60));
    world.run();
    const { failed } = world;

    for (let times = 0; times < 2; times++) {
      world.rerun(array(60));
      world.run();
    }

    expect(world.failed).toBe(failed);
    expect(world.count(({ state }) => state === "completed")).toBe(180 - failed);
  });

  test("uses the node again after a trial has completed", () => {
    const world = new World(3, onN1(FAILS));
    world.submit(1, array(400));
    world.run(3_000);

    world.fateOf = () => WORKS;
    world.run(6_000);

    expect(world.report).toBeUndefined();
    expect(world.cluster.state.liveAttempts(node(1))).toHaveLength(4);
  });
});

describe("a node that cannot start jobs", () => {
  const broken = (): World => {
    const world = new World(2, (attempt, { principal }) =>
      attempt.nodeId === "n1" && principal === "user/alice" ? NO_VOLUME : { millis: 3_600_000 },
    );
    world.submit(40, retries(2));
    world.run(60_000, 10 * STEP_MILLIS);
    return world;
  };

  test("gets them only as trials, none of which is a retry", () => {
    const world = broken();

    expect(world.failed).toBe(0);
    expect(world.count(({ run }) => run?.failures === 1)).toBe(4 + 4);
    expect(world.report).toMatchObject({
      isFailing: true,
      evidence: `8 attempts of alice did not start: ${NO_VOLUME.detail}`,
    });
    expect(new WhyWaiting(world.input).of(job(40))).toMatchObject({
      words: "waits for another node: such jobs keep failing on n1",
      nodes: [{ nodeId: "n1", reason: "fails such jobs, and gets only trials" }, { nodeId: "n2" }],
    });
  });

  test("still runs the jobs of other users", () => {
    const world = broken();

    world.submit(4, {}, "user/bob");
    world.run(100);

    expect(
      world.count(({ principal, state }) => principal === "user/bob" && state === "running"),
    ).toBe(4);
  });

  test("gets every job for which it is the only node", () => {
    const world = broken();

    world.submit(20, { require: ["node=n1"] });
    world.run(200);

    expect(world.failed).toBe(20);
  });

  test("is forgotten after a while without failures, or when it is cleared", () => {
    const [waited, cleared] = [broken(), broken()];

    waited.cluster.wait(FAILURES_KEPT_MILLIS);
    cleared.failures.clear(node(1));

    for (const world of [waited, cleared]) {
      expect([world.report, world.input.avoidances]).toEqual([undefined, []]);
    }
  });

  test("does not take the queue while the other node is full of unrelated jobs", () => {
    const world = new World(2, onN1(NO_VOLUME, { millis: 3_600_000 }));
    world.submit(4, { require: ["node=n2"] }, "user/bob");
    world.submit(40);

    world.run(10_000);

    expect(world.failed).toBe(4 + 2);
    expect(world.report?.evidence).toStartWith("6 attempts of alice did not start");
  });

  test("does not show other users what a failure quotes", () => {
    const world = new World(2, onN1({ millis: 20, detail: `/private is ${OUTSIDE_SANDBOX}` }));
    world.submit(20);

    world.run();

    expect(world.report?.evidence).toContain(OUTSIDE_SANDBOX);
    expect(world.report?.evidence).not.toContain("private");
  });
});

describe("failures that are not a node's", () => {
  const atRandom = (share: number) => (attempt: Attempt) =>
    fractionOf(attempt.id) < share ? FAILS : { millis: 100 };

  test.each([
    { what: "an array that always fails", count: 1, change: array(300), fateOf: () => FAILS },
    { what: "jobs that never start", count: 300, change: retries(2), fateOf: () => NO_VOLUME },
    {
      what: "an array of which a tenth fails",
      count: 1,
      change: array(900),
      fateOf: atRandom(0.1),
    },
    { what: "an array of which half fails", count: 1, change: array(900), fateOf: atRandom(0.5) },
  ])("do not slow $what", ({ count, change, fateOf }) => {
    const [avoiding, plain] = [new World(3, fateOf), new World(3, fateOf)];
    plain.avoids = false;
    for (const world of [avoiding, plain]) world.submit(count, change);

    expect(avoiding.run()).toBeLessThanOrEqual(plain.run() * 1.05);
    expect(avoiding.failures.reports(avoiding.cluster.now).size).toBe(0);
  });

  test("do not make a node failing for a typo, while the user's other jobs start elsewhere", () => {
    const world = new World(3, (_, { id }) => (Number(id) % 2 === 1 ? NO_VOLUME : WORKS));

    for (let times = 0; times < 6; times++) {
      world.submit(1, { workdir: "/typo" });
      world.submit(1, { require: ["node=n3"] });
      world.run();
      world.cluster.wait(4_000);
      expect(world.report?.isFailing).not.toBe(true);
    }
  });

  test("do not make a node failing because it got the same mistake a few times", () => {
    const world = new World(3, () => NO_VOLUME);

    for (let times = 0; times < 10; times++) {
      world.submit(1);
      world.run();
      expect(world.report?.isFailing).not.toBe(true);
    }
  });
});

test("separate jobs that exit with an error do not count against their node", () => {
  const world = new World(3, onN1(FAILS));
  world.submit(100);

  world.run();

  expect([world.report, world.input.avoidances]).toEqual([undefined, []]);
});

test.each([
  { require: ["node=n1"], isFailing: undefined },
  { require: ["node"], isFailing: true },
])("failed starts count only if another node suits the job: $require", ({ require, isFailing }) => {
  const world = new World(3, onN1(NO_VOLUME));
  world.submit(30, { require });
  world.submit(4, { require: ["node=n2"] });

  world.run();

  expect(world.failed).toBeGreaterThan(3);
  expect(world.report?.isFailing).toBe(isFailing);
});

describe("a retry", () => {
  const waiting = (): World => {
    const world = new World(2, (_, { id }) => (id === job(5) ? FAILS : { millis: 3_600_000 }));
    world.submit(4, { require: ["node=n2"] });
    world.submit(1, retries(1));
    world.run(1_000);
    return world;
  };

  test("waits a bounded time for another node, and leaves its last one to other jobs", () => {
    const world = waiting();
    world.submit(1, retries(1));

    world.run(RETRY_WAIT_MILLIS - 1_000);
    expect([world.cluster.job(5).state, world.cluster.job(6).state]).toEqual([
      "pending",
      "running",
    ]);
    expect(new WhyWaiting(world.input).of(job(5))?.words).toBe(
      "waits for another node: it failed on n1",
    );

    world.run(1_000);
    expect(world.cluster.job(5).run).toMatchObject({ attempt: 2, nodeId: "n1" });
  });

  test("has the leader plan again when its wait ends", () => {
    const { input, cluster } = waiting();

    const rest = { unanswering: NONE, inFlight: [], policy: "least-loaded" } as const;
    const { nextDueAt } = plan({ ...input, ...rest, limits: PLAN_LIMITS });

    expect(Number(nextDueAt)).toBe(Number(cluster.job(5).run?.notBefore) + RETRY_WAIT_MILLIS);
  });

  test("does not wait if no other node could run the job", () => {
    const world = new World(2, () => FAILS);
    world.submit(1, { ...retries(1), require: ["node=n1"] });

    expect(world.run()).toBeLessThan(1_000);
  });
});
