import { expect, test } from "bun:test";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { ok } from "../../lib/result.ts";
import type { AttemptId, JobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NOTHING_RAN } from "../../model/run-facts.ts";
import type { AttemptCopy } from "../../platform/copy-store.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { specWith } from "../../state/testing/test-cluster.ts";
import { membersAfter } from "../cluster/members-after.ts";
import { FakeNode } from "../testing/fake-node.ts";
import { OutputReplicator } from "./output-replicator.ts";

const JOB = "aaaaaaaaaaaa" as JobId;
const ATTEMPT = `${JOB}.1` as AttemptId;

/** A job with output has ended on the node before this one, which keeps the copies. */
function nodeAfterJob(change: Partial<JobSpec> = {}, stdoutBytes = 5): FakeNode {
  const node = new FakeNode({ size: 3 });
  const { nodeId } = node.context;
  for (const other of node.cluster.nodes) node.register(other);
  const { view } = node.context.replica;
  const source = [...view.nodes.keys()].find((id) => membersAfter(view, id)[0]?.id === nodeId);
  if (source === undefined) throw new Error("a node before this one");
  node.apply({ kind: "submit-jobs", jobs: [{ jobId: JOB, spec: encodeSpec(specWith(change)) }] });
  node.apply({
    kind: "assign-attempts",
    assignments: [{ jobId: JOB, number: 1, nodeId: source, cause: "first" }],
  });
  const fence = view.attempt(ATTEMPT)?.fence;
  if (fence === undefined) throw new Error("an attempt");
  const finishedAt = node.context.platform.clock.now();
  const ended = { end: "exited", exitCode: 0, stdoutBytes, finishedAt } as const;
  const report = { ...NOTHING_RAN, ...ended, attemptId: ATTEMPT, nodeId: source, fence };
  node.apply({ kind: "report-attempts", reports: [{ ...report, phase: "exited" }] });
  return node;
}

/** The retry delays, in minutes, of a copy that fails this many times. */
async function pausesWhenRefused(times: number): Promise<number[]> {
  const { context } = nodeAfterJob();
  const due: { readonly minutes: number; readonly callback: () => void }[] = [];
  const after = (millis: number, callback: () => void) => {
    due.push({ minutes: millis / 60_000, callback });
    return () => {};
  };
  let tries = 0;
  const keep = async (): Promise<void> => {
    tries += 1;
    if (tries <= times) throw new Error("the node restarts");
  };
  const platform = { ...context.platform, timers: { ...context.platform.timers, after } };
  const keeper = new OutputReplicator({
    ...context,
    platform,
    copies: { ...context.copies, keep },
  });
  const { nodeId, replica } = context;
  const place = { index: replica.view.appliedIndex, ordinal: 0, nodeId };
  keeper.onFacts([{ ...place, kind: "attempt-changed", attemptId: ATTEMPT, state: "exited" }]);

  const pauses: number[] = [];
  await new Promise(setImmediate);
  for (let next = due.shift(); next !== undefined; next = due.shift()) {
    pauses.push(next.minutes);
    next.callback();
    await new Promise(setImmediate);
  }
  expect(tries).toBe(pauses.length + 1);
  return pauses;
}

test("a failed copy is retried for about an hour", async () => {
  expect(await pausesWhenRefused(0)).toEqual([]);
  expect(await pausesWhenRefused(2)).toEqual([1, 2]);
  expect(await pausesWhenRefused(100)).toEqual([1, 2, 4, 8, 16, 32]);
});

test("each server fetches the directories that schedules need", async () => {
  const node = new FakeNode({ size: 3 });
  for (const other of node.cluster.nodes) node.register(other, 3);
  node.apply({ kind: "raise-feature-level", featureLevel: 3 });
  const upload = "a".repeat(64);
  const definition = JSON.stringify({ run: "make", upload });
  node.apply({ kind: "put-template", name: "make", definition });
  const keeper = new OutputReplicator(node.context);
  keeper.start();

  for (let i = 0; i < 20 && node.hops.length === 0; i++) {
    node.cluster.world.advance(60_000);
    await new Promise(setImmediate);
  }
  keeper.stop();

  const { path, requestDeserialize } = WorkerService.readUpload;
  const [hop] = node.hops.filter(({ method }) => method === path);
  expect(requestDeserialize(Buffer.from(hop?.request ?? []))).toEqual({ hash: upload, offset: 0 });
});

test("a result is copied, even if the job has no output and no other artifacts", async () => {
  const { context } = nodeAfterJob({ result: "n.json" }, 0);
  const chunk = {
    path: "n.json",
    sizeBytes: 1,
    executable: false,
    offset: 0,
    data: Buffer.from("7"),
  };
  async function* readArtifacts() {
    yield ok(chunk);
  }
  const copied: unknown[] = [];
  const keep = async (_: AttemptId, { artifacts }: AttemptCopy): Promise<void> => {
    for await (const one of artifacts?.() ?? []) copied.push(one);
  };
  const replicator = new OutputReplicator({
    ...context,
    outputLink: { ...context.outputLink, readArtifacts },
    copies: { ...context.copies, keep },
  });
  const position = { index: context.replica.view.appliedIndex, ordinal: 0, nodeId: context.nodeId };

  replicator.onFacts([
    { ...position, kind: "attempt-changed", attemptId: ATTEMPT, state: "exited" },
  ]);
  await new Promise(setImmediate);

  expect(copied).toEqual([chunk]);
});
