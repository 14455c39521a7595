import { expect, test } from "bun:test";
import { err } from "../lib/result.ts";
import type { JobId } from "../model/ids.ts";
import { WorkCluster } from "./testing/work-cluster.ts";

const JOB = "0123456789ab" as JobId;

test("a rejected start does not affect a start that was sent after it (S5)", () => {
  const cluster = new WorkCluster(3);
  cluster.settle();
  // The host of the job is busy for a moment: calls wait in its socket.
  const calls: (() => void)[] = [];
  let reject: (() => void) | null = null;
  for (const { host } of cluster.work) {
    host.runMillis = 600_000;
    host.stopTask = () => {};
    const start = host.startTask.bind(host);
    host.startTask = (request, done) => {
      reject ??= () => done(err({ kind: "refused", detail: "the lease does not hold" }));
      calls.push(() => start(request, done));
    };
  }
  cluster.submit(JOB);
  cluster.world.advanceUntil(() => calls.length === 2);
  const nodeId = cluster.attempt(`${JOB}.1`)?.nodeId;
  if (nodeId === undefined || reject === null) throw new Error("the job was sent nowhere");
  cluster.proposeSoon({ kind: "drain-node", nodeId, deadlineMillis: 3_600_000, message: "" });
  cluster.world.advance(20);

  (reject as () => void)();
  cluster.world.advance(1_000);
  calls[1]?.();
  cluster.world.advance(500);

  expect(cluster.attempt(`${JOB}.2`)).toBeUndefined();
  expect(cluster.attempt(`${JOB}.1`)?.state).toBe("running");
});
