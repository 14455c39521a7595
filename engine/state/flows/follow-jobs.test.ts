import { describe, expect, spyOn, test } from "bun:test";
import type { JobId } from "../../model/ids.ts";
import type { ArraySpec, ConcurrencyOverlap, JobSpec, NotifyWhen } from "../../model/job-spec.ts";
import { LIMITS } from "../../model/limits.ts";
import { DEAD_LETTER } from "../jobs/dead-letter.ts";
import { elementId } from "../jobs/element-id.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { decodeState } from "../snapshot/state-loader.ts";
import { encodeState } from "../snapshot/state-walk.ts";
import { job, node, specWith, TestCluster } from "../testing/test-cluster.ts";
import { FLOW } from "./flow.ts";
import type { SubmittedFlow } from "./submitted-flow.ts";

const cluster = (): TestCluster => new TestCluster({ nodes: 2 });

const after = (number: number, when: NotifyWhen = "success") => ({ job: job(number), when });

const wait = ({ state, reason }: { state: string; reason: string }) => `${state}/${reason}`;

describe("job dependencies", () => {
  test.each<[NotifyWhen, number, string]>([
    ["success", 0, "pending/queued"],
    ["success", 1, "failed/dependency"],
    ["failure", 1, "pending/queued"],
    ["failure", 0, "failed/dependency"],
    ["any", 0, "pending/queued"],
    ["any", 1, "pending/queued"],
  ])("%s of a job that exits %d: %s", (when, exitCode, expected) => {
    const { state } = finishedWith(when, exitCode);

    expect(wait(state)).toBe(expected);
  });

  function finishedWith(when: NotifyWhen, exitCode: number) {
    const one = cluster();
    one.start(1);
    one.submit(2, { after: [after(1, when)] });
    expect(wait(one.job(2))).toBe("pending/blocked");
    expect([...one.state.ready(one.now)]).toEqual([]);
    one.finish(1, exitCode);
    return { state: one.job(2) };
  }

  test("a job is unblocked by its last dependency, and a failure propagates along a chain", () => {
    const one = cluster();
    one.start(1);
    one.start(2);
    one.submit(3, { after: [after(1), after(2)] });
    one.submit(4, { after: [after(3)] });
    one.submit(5, { after: [after(4, "any")] });

    one.finish(1, 0);
    expect(wait(one.job(3))).toBe("pending/blocked");
    one.finish(2, 7);

    expect([3, 4, 5].map((number) => wait(one.job(number)))).toEqual([
      "failed/dependency",
      "failed/dependency",
      "pending/queued",
    ]);
    expect(one.job(4).run?.detail).toBe(`needs success of ${job(3)} (test), which is failed`);
  });

  test("a finished or deleted dependency counts; an unknown one is rejected", () => {
    const one = cluster();
    one.start(1);
    one.finish(1, 0);
    one.submit(2, { after: [after(1)] });
    one.collect(1);
    one.submit(3, { after: [after(1)] });

    expect([2, 3].map((number) => one.job(number).reason)).toEqual(["queued", "queued"]);
    expect(one.submit(4, { after: [after(9)] })).toEqual({
      kind: "refused",
      rejection: { kind: "unknown-job", jobId: job(9) },
    });
  });
});

test("a job is retained until the jobs that need its files have finished", () => {
  const one = cluster();
  one.start(1, { artifacts: ["*"] });
  one.finish(1, 0);
  one.submit(2, { after: [after(1)] });
  const remove = () => one.run({ kind: "remove-job", jobId: job(1) });

  one.run({ kind: "collect-jobs", jobIds: [job(1)], rule: "age" });
  const rejection = { kind: "still-needed", jobId: job(1), by: job(2) } as const;
  expect(remove()).toEqual({ kind: "refused", rejection });
  one.cancel(2);

  expect(remove().kind).toBe("ok");
});

test("a job is not retained for another user's job, which gets none of its files", () => {
  const one = cluster();
  one.start(1, { artifacts: ["*"] });
  one.finish(1, 0);
  const spec = encodeSpec(specWith({ after: [after(1)], held: true }));
  one.change({ kind: "submit-jobs", jobs: [{ jobId: job(2), spec }] }, { principal: "user/bob" });

  expect(one.run({ kind: "remove-job", jobId: job(1) }).kind).toBe("ok");
});

test("rerun elements are retained for dependents of the original run", () => {
  const one = cluster();
  const array = { count: 2, maxParallel: 0, items: [], only: [] };
  one.submit(1, { artifacts: ["*"], array });
  one.cancel(1);
  one.submit(2, { after: [after(1, "any")], held: true });
  const spec = encodeSpec(specWith({ artifacts: ["*"], array }));
  one.run({ kind: "submit-jobs", jobs: [{ jobId: job(3), spec, rerunOf: job(1) }] });
  one.cancel(3);
  const jobIds = [0, 1].map((index) => elementId(job(3), index));

  one.run({ kind: "collect-jobs", jobIds, rule: "age" });

  expect(jobIds.map((id) => one.state.jobs.has(id))).toEqual([true, true]);
});

describe("hold and release", () => {
  const hold = (one: TestCluster, number: number) =>
    one.run({ kind: "hold-job", jobId: job(number) });
  const release = (one: TestCluster, number: number) =>
    one.run({ kind: "release-job", jobId: job(number) });

  test("keep a job from starting, then restore its queue position", () => {
    const one = cluster();
    one.submit(1);
    one.submit(2);

    hold(one, 1);
    expect([...one.state.ready(one.now)].map(({ id }) => id)).toEqual([job(2)]);
    release(one, 1);

    expect([...one.state.ready(one.now)].map(({ id }) => id)).toEqual([job(1), job(2)]);
  });

  test("a released job still waits for its dependencies", () => {
    const one = cluster();
    one.start(1);
    one.submit(2, { after: [after(1)] });

    hold(one, 2);
    one.finish(1, 0);
    expect(one.job(2).reason).toBe("held");
    release(one, 2);

    expect(one.job(2).reason).toBe("queued");
  });

  test("a running job cannot be held", () => {
    const one = cluster();
    one.start(1);

    expect(hold(one, 1)).toEqual({
      kind: "refused",
      rejection: { kind: "not-waiting", jobId: job(1), state: "running" },
    });
  });
});

describe("concurrency keys", () => {
  const keyed = (overlap: ConcurrencyOverlap): Partial<JobSpec> => ({
    concurrency: { key: "deploy", overlap },
  });

  test("queue: jobs run one at a time, in order", () => {
    const one = cluster();
    for (const number of [1, 2, 3]) one.submit(number, keyed("queue"));
    const reasons = () => [1, 2, 3].map((number) => wait(one.job(number)));

    expect(reasons()).toEqual(["pending/queued", "pending/blocked", "pending/blocked"]);
    one.cancel(1);
    expect(reasons()).toEqual(["cancelled/", "pending/queued", "pending/blocked"]);
    one.assign(2);
    one.finish(2, 1);
    expect(reasons()).toEqual(["cancelled/", "failed/exit-code", "pending/queued"]);
  });

  test("waiting time adds to priority, so no job starves", () => {
    const one = cluster();
    one.submit(1, keyed("queue"));
    one.submit(2, { ...keyed("queue"), priority: 0 });
    one.wait(26 * 3_600_000);
    one.submit(3, { ...keyed("queue"), priority: 100 });

    one.cancel(1);

    expect([2, 3].map((number) => one.job(number).reason)).toEqual(["queued", "blocked"]);
  });

  test("cancelling a waiting job does not scan the other waiting jobs", () => {
    const one = cluster();
    one.start(1);
    for (const number of [2, 3]) one.submit(number, { ...keyed("queue"), after: [after(1)] });
    const lookups = spyOn(one.state.relations, "blockedWith");

    one.cancel(2);
    one.finish(1, 0);

    expect(lookups).not.toHaveBeenCalled();
    expect(one.job(3).reason).toBe("queued");
  });

  test("replace: cancels the owner's jobs and waits until they have stopped", () => {
    const one = cluster();
    one.start(1, keyed("queue"));
    one.submit(2, keyed("queue"));

    one.submit(3, keyed("replace"));

    expect([1, 2, 3].map((number) => wait(one.job(number)))).toEqual([
      "running/cancelling",
      "cancelled/",
      "pending/blocked",
    ]);
    one.report(1, { end: "cancelled" });
    expect(one.job(3).reason).toBe("queued");
  });

  test("replace: waits for another user's job", () => {
    const one = cluster();
    one.start(1, keyed("queue"));
    const spec = encodeSpec(specWith(keyed("replace")));

    one.change({ kind: "submit-jobs", jobs: [{ jobId: job(2), spec }] }, { principal: "user/bob" });

    expect(wait(one.job(1))).toBe("running/");
    expect(wait(one.job(2))).toBe("pending/blocked");
  });

  test("refuse: names the job that holds the key", () => {
    const one = cluster();
    one.start(1, keyed("queue"));

    expect(one.submit(2, keyed("refuse"))).toEqual({
      kind: "refused",
      rejection: { kind: "key-taken", key: "deploy", jobId: job(1) },
    });
  });

  test("a held job releases the key", () => {
    const one = cluster();
    one.submit(1, keyed("queue"));
    one.submit(2, keyed("queue"));

    one.run({ kind: "hold-job", jobId: job(1) });
    expect(wait(one.job(2))).toBe("pending/queued");
    one.run({ kind: "release-job", jobId: job(1) });

    expect(wait(one.job(1))).toBe("pending/blocked");
  });
});

describe("arrays", () => {
  const arrayOf = (change: Partial<ArraySpec>): Partial<JobSpec> => ({
    array: { count: 4, maxParallel: 0, items: [], only: [], ...change },
  });
  const element = (index: number): JobId => elementId(job(1), index);

  /** Assigns all waiting elements and reports their exit. */
  function runWaiting(one: TestCluster, exitCode: (index: number) => number = () => 0): number {
    const ready = [...one.state.ready(one.now)];
    for (const { id, links } of ready) {
      const assignment = { jobId: id, number: 1, nodeId: node(1), cause: "first" } as const;
      one.change({ kind: "assign-attempts", assignments: [assignment] });
      const [attempt] = one.state.attemptsOf(id);
      if (attempt === undefined) throw new Error("it was assigned");
      one.reportAttempt(attempt, { end: "exited", exitCode: exitCode(links?.index ?? 0) });
    }
    return ready.length;
  }

  test("finish with their last element; each element has an index and a derived id", () => {
    const one = cluster();
    one.submit(1, arrayOf({}));

    expect(wait(one.job(1))).toBe("running/");
    expect([...one.state.ready(one.now)].map(({ id, links }) => [id, links?.index])).toEqual(
      [0, 1, 2, 3].map((index) => [element(index), index]),
    );
    runWaiting(one);

    expect(wait(one.job(1))).toBe("completed/");
    expect(one.state.counts.completed).toBe(5);
  });

  test("respect the parallelism limit, and fail if an element fails", () => {
    const one = cluster();
    one.submit(1, arrayOf({ count: 10, maxParallel: 3 }));
    one.submit(2, { after: [after(1)] });

    const rounds: number[] = [];
    for (;;) {
      const count = runWaiting(one, (index) => index % 5);
      if (count === 0) break;
      rounds.push(count);
    }

    expect(rounds).toEqual([3, 3, 3, 1]);
    expect(wait(one.job(1))).toBe("failed/elements");
    expect(one.job(1).run?.detail).toBe("8 failed of 10");
    expect(wait(one.job(2))).toBe("failed/dependency");
  });

  test("create only the selected elements", () => {
    const one = cluster();
    one.submit(1, arrayOf({ count: 100, only: [7, 42] }));

    expect([...one.state.ready(one.now)].map(({ links }) => links?.index)).toEqual([7, 42]);
    runWaiting(one);
    expect(wait(one.job(1))).toBe("completed/");
  });

  test("are cancelled with their elements, and create no more", () => {
    const one = cluster();
    one.submit(1, arrayOf({ count: 1_000, maxParallel: 2 }));
    const assignment = { jobId: element(0), number: 1, nodeId: node(1), cause: "first" } as const;
    one.change({ kind: "assign-attempts", assignments: [assignment] });

    one.cancel(1);
    expect(wait(one.job(1))).toBe("running/cancelling");
    const [attempt] = one.state.attemptsOf(element(0));
    if (attempt === undefined) throw new Error("it was assigned");
    one.reportAttempt(attempt, { end: "cancelled" });

    expect(wait(one.job(1))).toBe("cancelled/");
    expect(one.state.counts).toMatchObject({ cancelled: 3, pending: 0 });
  });

  test("that start together create few elements at a time, and all make progress", () => {
    const one = cluster();
    const spec = encodeSpec(specWith(arrayOf({ count: 300 })));
    const jobs = Array.from({ length: 200 }, (_, i) => ({ jobId: job(i), spec }));
    const last = job(jobs.length - 1);

    one.change({ kind: "submit-jobs", jobs });
    expect(one.state.elementCounts.pending).toBeLessThan(17_000);
    for (const index of [0, 1, 2]) {
      const assignment = { jobId: elementId(last, index), number: 1, nodeId: node(1) } as const;
      one.change({ kind: "assign-attempts", assignments: [{ ...assignment, cause: "first" }] });
    }

    expect(one.state.heldOn(node(1)).slots).toBe(3);
  });

  test("of 100,000 elements store one spec and only the active records", () => {
    const one = cluster();
    one.submit(1, arrayOf({ count: 100_000 }));

    expect(one.state.jobs.size).toBe(257);
    expect(new Set([...one.state.jobs.values()].map(({ spec }) => spec)).size).toBe(1);
  });
});

describe("flows", () => {
  const flow = (names: readonly string[], change: (at: number) => Partial<JobSpec>) =>
    ({
      flowId: "f1",
      name: "nightly",
      jobs: names.map((name, i) => ({
        name,
        jobId: job(i + 1),
        spec: encodeSpec(specWith({ name, ...change(i) })),
      })),
    }) satisfies SubmittedFlow;

  test("are submitted atomically and once, and their jobs link to them", () => {
    const one = cluster();
    const nightly = flow(["build", "test"], (i) => (i === 0 ? {} : { after: [after(i)] }));

    for (let i = 0; i < 2; i++) one.run({ kind: "submit-flow", flow: nightly, mayUseAll: false });

    expect(one.state.records(FLOW).get("f1")?.jobs).toEqual([
      { name: "build", jobId: job(1) },
      { name: "test", jobId: job(2) },
    ]);
    expect([1, 2].map((number) => one.job(number).links?.flow)).toEqual(["f1", "f1"]);
    expect(one.state.jobs.size).toBe(2);
  });

  test("whose jobs share an exclusive key are accepted and run one at a time", () => {
    const one = cluster();
    const concurrency = { key: "deploy", overlap: "refuse" } as const;
    const deploy = flow(["build", "push", "tell"], (i) => ({
      concurrency,
      after: i === 0 ? [] : [after(i)],
    }));

    expect(one.run({ kind: "submit-flow", flow: deploy, mayUseAll: false }).kind).toBe("ok");

    expect([1, 2, 3].map((number) => one.state.jobs.get(job(number))?.reason)).toEqual([
      "queued",
      "blocked",
      "blocked",
    ]);
    expect(one.submit(4, { concurrency }).kind).toBe("refused");
  });

  test("with one rejected job leave no records", () => {
    const one = cluster();
    const broken = flow(["build", "test"], (i) => (i === 0 ? {} : { after: [after(77)] }));

    expect(one.run({ kind: "submit-flow", flow: broken, mayUseAll: false }).kind).toBe("refused");
    expect(one.state.jobs.size).toBe(0);
    expect(one.state.records(FLOW).size).toBe(0);
  });
});

describe("dead letters", () => {
  test("exist from the final failure until the job is rerun or dismissed", () => {
    const one = cluster();
    for (const number of [1, 2, 3]) {
      one.start(number);
      one.finish(number, 1);
    }
    const letters = () => [...one.state.records(DEAD_LETTER).keys()];
    expect(letters()).toEqual([1, 2, 3].map(job));

    const spec = encodeSpec(specWith());
    one.run({ kind: "submit-jobs", jobs: [{ jobId: job(4), spec, rerunOf: job(1) }] });
    one.run({ kind: "drop-dead-letters", jobIds: [job(2)] });
    expect(letters()).toEqual([job(3)]);
    one.collect(3);

    expect(letters()).toEqual([]);
    expect(one.job(4).links?.rerunOf).toBe(job(1));
    expect(LIMITS.deadLetters).toBeGreaterThan(1_000);
  });
});

test("a loaded state behaves like the state that it was saved from", () => {
  const one = cluster();
  one.start(1, { concurrency: { key: "k", overlap: "queue" } });
  one.submit(2, { concurrency: { key: "k", overlap: "queue" } });
  one.submit(3, { after: [after(1, "any")] });
  one.submit(4, { array: { count: 9, maxParallel: 2, items: [], only: [] } });
  one.run({ kind: "hold-job", jobId: job(3) });
  const loaded = decodeState(encodeState(one.state));
  if (!loaded.ok) throw new Error(loaded.error);
  const other = new TestCluster({ state: loaded.value });
  expect(other.state.stateHash()).toBe(one.state.stateHash());

  for (const { finish, run, cancel } of [one, other].map((each) => ({
    finish: () => each.finish(1, 0),
    run: () => each.run({ kind: "release-job", jobId: job(3) }),
    cancel: () => each.cancel(4),
  }))) {
    finish();
    run();
    cancel();
  }

  expect(other.state.stateHash()).toBe(one.state.stateHash());
  expect(wait(other.job(2))).toBe("pending/queued");
});
