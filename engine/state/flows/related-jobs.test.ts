import { describe, expect, test } from "bun:test";
import type { JobId } from "../../model/ids.ts";
import type { ArraySpec, ConcurrencyOverlap, JobSpec } from "../../model/job-spec.ts";
import { elementId } from "../jobs/element-id.ts";
import { encodeSpec } from "../jobs/spec-codec.ts";
import { restoreState } from "../snapshot/restore-state.ts";
import { decodeState } from "../snapshot/state-loader.ts";
import { encodeState } from "../snapshot/state-walk.ts";
import { job, node, nodeInfo, specWith, TestCluster } from "../testing/test-cluster.ts";

const cluster = (): TestCluster => new TestCluster({ nodes: 2 });

const keyed = (overlap: ConcurrencyOverlap): Partial<JobSpec> => ({
  concurrency: { key: "deploy", overlap },
});
const arrayOf = (change: Partial<ArraySpec>): Partial<JobSpec> => ({
  array: { count: 4, maxParallel: 0, items: [], only: [], ...change },
});

const wait = ({ state, reason }: { state: string; reason: string }) => `${state}/${reason}`;
const waits = (one: TestCluster, ...numbers: readonly number[]) =>
  numbers.map((number) => wait(one.job(number)));
const hold = (one: TestCluster, number: number) =>
  one.run({ kind: "hold-job", jobId: job(number) });

function assignElement(one: TestCluster, jobId: JobId): void {
  const assignment = { jobId, number: 1, nodeId: node(1), cause: "first" } as const;
  one.change({ kind: "assign-attempts", assignments: [assignment] });
}

function endElement(one: TestCluster, jobId: JobId): void {
  const [attempt] = one.state.attemptsOf(jobId);
  if (attempt === undefined) throw new Error("it was assigned");
  one.reportAttempt(attempt, { end: "exited", exitCode: 0 });
}

describe("a stale plan", () => {
  test("starts nothing after a hold", () => {
    const one = cluster();
    one.submit(1);
    hold(one, 1);

    one.assign(1);

    expect(waits(one, 1)).toEqual(["pending/held"]);
  });

  test("starts nothing after the key passed to another job", () => {
    const one = cluster();
    one.submit(1, keyed("queue"));
    one.submit(2, keyed("queue"));
    hold(one, 1);
    one.run({ kind: "release-job", jobId: job(1) });

    one.assign(1);

    expect(waits(one, 1, 2)).toEqual(["pending/blocked", "pending/queued"]);
  });
});

describe("a late failure of a job that will be retried", () => {
  const again = { retries: { ...specWith().retries, count: 3 } };

  test("does not release it", () => {
    const one = cluster();
    one.start(1, again);
    one.mark(1, "lost");
    hold(one, 1);

    one.finish(1, 1);

    expect(waits(one, 1)).toEqual(["pending/held"]);
    expect(one.job(1).run?.failures).toBe(1);
  });

  test("does not give it a key that another job holds", () => {
    const one = cluster();
    one.start(1, { ...again, ...keyed("queue") });
    one.submit(2, keyed("queue"));
    one.mark(1, "lost");
    hold(one, 1);
    one.run({ kind: "release-job", jobId: job(1) });

    one.finish(1, 1);

    expect(waits(one, 1, 2)).toEqual(["pending/blocked", "pending/queued"]);
  });
});

test("a released job with a key continues its backoff", () => {
  const one = cluster();
  one.start(1, { ...keyed("queue"), retries: { ...specWith().retries, count: 3 } });
  one.finish(1, 1);
  hold(one, 1);

  one.run({ kind: "release-job", jobId: job(1) });

  expect(waits(one, 1)).toEqual(["pending/backoff"]);
});

test("a job may wait for one element of an array", () => {
  const one = cluster();
  one.submit(1, arrayOf({}));
  one.submit(2, { after: [{ job: elementId(job(1), 2), when: "success" }] });
  expect(waits(one, 2)).toEqual(["pending/blocked"]);

  assignElement(one, elementId(job(1), 2));
  endElement(one, elementId(job(1), 2));

  expect(waits(one, 1, 2)).toEqual(["running/", "pending/queued"]);
});

test("an array continues past element ids that other users have taken", () => {
  const one = cluster();
  const spec = encodeSpec(specWith());
  const taken = [0, 1].map((index) => ({ jobId: elementId(job(1), index), spec }));
  one.change({ kind: "submit-jobs", jobs: taken });

  one.submit(1, arrayOf({ count: 3, maxParallel: 1 }));
  for (const index of [0, 1, 2]) {
    const { id } = one.state.element(job(1), index) ?? expect.unreachable();
    assignElement(one, id);
    endElement(one, id);
  }

  expect(one.job(1).state).toBe("completed");
  for (const { jobId } of taken) expect(one.state.jobs.get(jobId)?.state).toBe("pending");
});

test("jobs of a flow do not replace one another", () => {
  const one = cluster();
  const jobs = [1, 2].map((number) => ({
    name: `j${number}`,
    jobId: job(number),
    spec: encodeSpec(
      specWith({ ...keyed("replace"), after: number === 1 ? [] : [{ job: job(1), when: "any" }] }),
    ),
  }));

  one.run({ kind: "submit-flow", flow: { flowId: "f1", name: "f", jobs }, mayUseAll: false });

  expect(waits(one, 1, 2)).toEqual(["pending/queued", "pending/blocked"]);
});

test("elements have the same ordinals on a node loaded after newer jobs were deleted", () => {
  const one = cluster();
  one.submit(1, arrayOf({ count: 2, maxParallel: 1 }));
  one.submit(2);
  one.cancel(2);
  one.collect(2);
  const loaded = decodeState(encodeState(one.state));
  if (!loaded.ok) throw new Error(loaded.error);
  const other = new TestCluster({ state: loaded.value });
  const second = elementId(job(1), 1);

  for (const each of [one, other]) {
    assignElement(each, elementId(job(1), 0));
    endElement(each, elementId(job(1), 0));
  }

  expect(other.state.orderOf(second)).toBe(one.state.orderOf(second));
});

describe("an array finishes", () => {
  const element = (index: number): JobId => elementId(job(1), index);
  const run = (one: TestCluster, index: number): void => {
    assignElement(one, element(index));
    endElement(one, element(index));
  };

  test("when its last elements are cancelled one by one", () => {
    const one = cluster();
    one.submit(1, arrayOf({ count: 3, maxParallel: 1 }));
    run(one, 0);

    for (const index of [1, 2]) one.run({ kind: "cancel-job", jobId: element(index) });

    expect(waits(one, 1)).toEqual(["failed/elements"]);
    expect(one.job(1).run?.detail).toBe("0 failed and 2 cancelled of 3");
  });

  test("while its first elements are deleted", () => {
    const one = cluster();
    one.submit(1, arrayOf({ count: 3, maxParallel: 1 }));

    for (const index of [0, 1, 2]) {
      run(one, index);
      one.change({ kind: "collect-jobs", jobIds: [element(index)], rule: "room" });
    }

    expect(waits(one, 1)).toEqual(["completed/"]);
  });

  test("in a restored cluster, where running elements start again", () => {
    const one = cluster();
    one.submit(1, arrayOf({ count: 3, maxParallel: 1 }));
    run(one, 0);
    assignElement(one, element(1));
    const members = [nodeInfo(1)];
    const bootstrap = { clusterId: "c2", clusterName: "test", at: one.now, members };

    const other = new TestCluster({ state: restoreState(one.state, bootstrap) });
    other.now = one.now;
    for (const member of members) other.run({ kind: "register-node", node: member });
    const again = { jobId: element(1), number: 2, nodeId: node(1), cause: "node-lost" } as const;
    other.change({ kind: "assign-attempts", assignments: [again] });
    const attempt = other.state.attemptsOf(element(1)).at(-1);
    if (attempt === undefined) throw new Error("it was assigned");
    other.reportAttempt(attempt, { end: "exited", exitCode: 0 });
    run(other, 2);

    expect(waits(other, 1)).toEqual(["completed/"]);
  });
});

test("a freed key skips a held job, which gets it later", () => {
  const one = cluster();
  one.start(1, keyed("queue"));
  for (const number of [2, 3]) one.submit(number, keyed("queue"));
  hold(one, 2);

  one.finish(1, 0);
  expect(waits(one, 2, 3)).toEqual(["pending/held", "pending/queued"]);
  one.run({ kind: "release-job", jobId: job(2) });
  one.cancel(3);

  expect(waits(one, 2, 3)).toEqual(["pending/queued", "cancelled/"]);
});
