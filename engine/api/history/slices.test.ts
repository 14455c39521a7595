import { expect, test } from "bun:test";
import type { ClusterView } from "../../state/cluster-state.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { job, START, specWith, TestCluster } from "../../state/testing/test-cluster.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { history } from "./job-history.ts";
import { overview } from "./overview.ts";
import { runInSlices, SLICE_RECORDS, type Sliced, scanJobs } from "./slices.ts";
import { periodTimeline } from "./timeline.ts";

const JOBS = 2 * SLICE_RECORDS + 500;

function filled(): TestCluster {
  const cluster = new TestCluster({ nodes: 1 });
  const spec = encodeSpec(specWith());
  for (let first = 1; first <= JOBS; first += 500) {
    const jobs = Array.from({ length: 500 }, (_, i) => ({ jobId: job(first + i), spec }));
    cluster.run({ kind: "submit-jobs", jobs });
  }
  return cluster;
}

const { state } = filled();
const ALL = { since: 0, until: START + 1, now: START + 1, limit: 0, buckets: 0, nodeId: "" };

test.each<[string, (view: ClusterView) => Sliced<unknown>]>([
  ["history", (view) => history(view, { ...ALL, name: "" })],
  ["the timeline", (view) => periodTimeline(view, { ...ALL, name: "" })],
  ["the overview", (view) => overview(view, ALL, () => undefined)],
])("%s reads at most one slice of jobs between two pauses", (_, report) => {
  let read = 0;
  const newestFirst: ClusterView["newestFirst"] = function* (olderThan) {
    for (const one of state.newestFirst(olderThan)) {
      read += 1;
      yield one;
    }
  };
  const counting = new Proxy(state, {
    get: (target, key) => {
      const member: unknown = key === "newestFirst" ? newestFirst : Reflect.get(target, key);
      return typeof member === "function" ? member.bind(target) : member;
    },
  });

  const slices: number[] = [];
  const work = report(counting);
  for (let isDone = false; !isDone; read = 0) {
    isDone = work.next().done === true;
    if (read > 0) slices.push(read);
  }

  expect(slices).toEqual([SLICE_RECORDS, SLICE_RECORDS, 500]);
});

test("a scan visits each job once, although its position is deleted during a pause", () => {
  const cluster = filled();
  const visited: string[] = [];
  const scan = scanJobs(cluster.state, ({ id }) => visited.push(id) > 0);
  const position = JOBS - SLICE_RECORDS + 1;

  scan.next();
  for (const number of [position, position - 1]) cluster.cancel(number);
  cluster.collect(position, position - 1);
  cluster.submit(JOBS + 1);
  Array.from(scan);

  const expected = Array.from({ length: JOBS }, (_, i) => job(JOBS - i));
  expect(visited).toEqual(expected.filter((id) => id !== job(position - 1)));
});

function* steps(name: string, log: string[]): Sliced<void> {
  for (let slice = 0; slice < 2; slice++) {
    log.push(name);
    yield;
  }
}

test("concurrent calls get one slice per turn in all, and users take turns", async () => {
  const node = new FakeNode();
  const log: string[] = [];
  const { platform } = node.context;
  const soon = (resume: () => void): void => {
    log.push("|");
    setImmediate(resume);
  };
  const timers = { after: () => () => {}, soon };
  const context = { ...node.context, platform: { ...platform, timers } };
  const bob = { ...node.caller, principal: { kind: "user", name: "bob", role: "viewer" } } as const;

  await Promise.all([
    runInSlices(context, node.caller, steps("a", log)),
    runInSlices(context, node.caller, steps("A", log)),
    runInSlices(context, bob, steps("b", log)),
  ]);

  expect(log.join("")).toBe("|a|b|a|b|||A|A|");
});

test("a call does no work after its deadline, or on a node that is stopping", async () => {
  const node = new FakeNode();
  const log: string[] = [];

  const late = { ...node.caller, deadlineMillis: -1 };
  const timedOut = await runInSlices(node.context, late, steps("a", log));
  node.stopping.abort();
  const stopped = await runInSlices(node.context, node.caller, steps("b", log));

  expect([timedOut, stopped]).toMatchObject([
    { error: { code: "timed_out" } },
    { error: { code: "draining" } },
  ]);
  expect(log).toEqual([]);
});
