import { beforeEach, expect, test } from "bun:test";
import { err } from "../lib/result.ts";
import { FEATURE_LEVEL } from "../model/feature-level.ts";
import type { JobId } from "../model/ids.ts";
import { SPEC_DEFAULTS } from "../model/job-fields/spec-defaults.ts";
import type { AttemptReport } from "../state/command.ts";
import { WorkCluster, type WorkNode } from "./testing/work-cluster.ts";

const JOB = "0123456789ab";
const FIRST = `${JOB}.1`;
const FULL = err({ kind: "refused", detail: "the disk is full" } as const);

let cluster: WorkCluster;
let node: WorkNode;

beforeEach(() => {
  cluster = new WorkCluster(3, { featureLevel: FEATURE_LEVEL });
  cluster.settle();
  node = cluster.work.find((one) => one !== cluster.leadingNode()) as WorkNode;
  for (const { host } of cluster.work) host.runMillis = 600_000;
});

const startedAttempts = (): readonly string[] => cluster.work.flatMap(({ host }) => host.starts);

function drain(): void {
  const { nodeId } = node;
  cluster.proposeSoon({ kind: "drain-node", nodeId, deadlineMillis: 3_600_000, message: "" });
  cluster.world.advance(200);
}

function submit(): void {
  cluster.submit(JOB, { once: true, prefer: [`node=${node.nodeId}`] });
  cluster.world.advance(200);
  expect(cluster.attempt(FIRST)).toMatchObject({ nodeId: node.nodeId, state: "assigned" });
}

/** The node sees the attempt only after `change`. */
function submitUnseen(change: () => void): void {
  node.host.disconnect();
  submit();
  change();
  node.host.connect();
  cluster.world.advance(200);
}

/** Start calls wait, as for a download, until the returned function is called. */
function delayStarts(): () => void {
  const calls: (() => void)[] = [];
  const start = node.host.startTask.bind(node.host);
  node.host.startTask = (...call) => calls.push(() => start(...call));
  return () => {
    for (const call of calls) call();
    cluster.world.advance(1_000);
  };
}

test.each([
  ["the same agent", () => {}],
  ["a restarted agent", () => cluster.restartExecutor(node)],
])("a decline delayed across drain, undrain and drain starts a once job once: %s", (_, between) => {
  const { duties } = cluster.leadingNode();
  const report = duties.report.bind(duties);
  const delayed: AttemptReport[] = [];
  duties.report = (reports) => delayed.push(...reports);
  submitUnseen(drain);
  between();
  cluster.proposeSoon({ kind: "undrain-node", nodeId: node.nodeId });
  cluster.world.advance(500);
  drain();

  duties.report = report;
  report([...delayed, ...delayed], () => {});
  cluster.world.advance(5_000);

  expect(cluster.attempt(FIRST)?.state).toBe("declined");
  expect(startedAttempts()).toEqual([`${JOB}.2`]);
});

test("an attempt that was declined before an undrain costs a once job nothing", () => {
  node.isLinked = false;
  submitUnseen(drain);
  cluster.proposeSoon({ kind: "undrain-node", nodeId: node.nodeId });
  cluster.world.advance(200);

  node.isLinked = true;
  cluster.world.advance(5_000);

  expect(startedAttempts()).toEqual([`${JOB}.2`]);
});

test("a start that is delayed until its lost node is back does not run", () => {
  const arrive = delayStarts();
  submit();
  node.isLinked = false;
  cluster.world.advance(40_000);
  expect(cluster.attempt(FIRST)?.state).toBe("lost");

  arrive();

  expect(startedAttempts()).toEqual([]);
});

test("a start that is delayed across a task host reconnect and a cancel does not run", () => {
  const arrive = delayStarts();
  submit();
  node.host.disconnect();
  cluster.proposeSoon({ kind: "cancel-job", jobId: JOB as JobId });
  cluster.world.advance(200);
  node.host.connect();
  cluster.world.advance(200);
  expect(cluster.attempt(FIRST)?.end).toBe("cancelled");
  cluster.proposeSoon({ kind: "remove-job", jobId: JOB as JobId });
  cluster.world.advance(2_000);
  expect(cluster.job(JOB)).toBeUndefined();

  arrive();

  expect(startedAttempts()).toEqual([]);
});

test("a cancel finishes although the task host cannot record the decline", () => {
  node.host.decline = (_, done) => cluster.world.timers.soon(() => done(FULL));

  submitUnseen(() => {
    cluster.proposeSoon({ kind: "cancel-job", jobId: JOB as JobId });
    cluster.world.advance(200);
  });

  expect(cluster.job(JOB)?.state).toBe("cancelled");
});

test("a drain finishes after the start timeout although the task host cannot record the decline", () => {
  node.host.decline = (_, done) => cluster.world.timers.soon(() => done(FULL));
  submitUnseen(drain);
  const { startTimeoutMillis } = SPEC_DEFAULTS;

  cluster.world.advance(startTimeoutMillis + 30_000);

  expect(cluster.attempt(FIRST)).toMatchObject({ state: "exited", end: "agent-fault" });
});

test.each([
  ["rerun", "rerun"],
  ["fail", "rerun"],
  ["wait", "wait"],
] as const)("on_lost: %s reaches the task host as %s, which decides fencing", (onLost, sent) => {
  const seen: string[] = [];
  for (const { host } of cluster.work) host.startTask = ({ spec }) => seen.push(spec.onLost);

  cluster.submit(JOB, { onLost });
  cluster.world.advance(200);

  expect(seen).toEqual([sent]);
});
