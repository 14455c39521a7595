import { expect, test } from "bun:test";
import type { JobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NOTIFICATION, storedContent } from "../notifications/notification.ts";
import { decodeState } from "../snapshot/state-loader.ts";
import { encodeState } from "../snapshot/state-walk.ts";
import { job, TestCluster } from "../testing/test-cluster.ts";
import { submitSteps } from "../testing/test-flow.ts";

function release(deploy: Partial<JobSpec> = {}) {
  const cluster = new TestCluster({ nodes: 1 });
  const flow = submitSteps(cluster, job(1), {
    build: { flowTimeoutMillis: 100 },
    deploy: { approve: "Deploy?", after: [{ job: "build", when: "success" }], ...deploy },
    announce: { after: [{ job: "deploy", when: "success" }] },
  });
  const jobId: JobId = flow.idOf("deploy");
  const decide = (isApproved: boolean) =>
    cluster.run({ kind: "decide-approval", jobId, isApproved });
  return { cluster, flow, jobId, decide };
}

const rejection = (kind: string) => ({ kind: "refused", rejection: { kind } });

test("a step waits for approval after its dependencies, and starts once it is approved", () => {
  const { flow, decide } = release();
  const early = decide(true);
  flow.finish("build", 0);
  const waiting = flow.words;

  decide(true);

  expect(early).toMatchObject(rejection("approval-not-requested"));
  expect(waiting).toMatchObject({ deploy: "blocked" });
  expect(flow.job("deploy")).toMatchObject({
    reason: "queued",
    approval: { decision: "approved" },
  });
});

test("a rejected step is cancelled, with its flow, and cannot be approved afterwards", () => {
  const { flow, decide } = release();
  flow.finish("build", 0);

  decide(false);

  expect(flow.words).toMatchObject({ deploy: "cancelled", announce: "skipped" });
  expect(flow.state).toBe("cancelled");
  expect(decide(false)).toMatchObject({ kind: "ok", existed: true });
  expect(decide(true)).toMatchObject(rejection("already-decided"));
});

test("the timeout of the flow cancels a step that waits for approval", () => {
  const { cluster, flow, decide } = release();
  flow.finish("build", 0);
  cluster.wait(100);

  flow.timeOut();

  expect(flow.state).toBe("failed");
  expect(decide(true)).toMatchObject(rejection("already-over"));
});

test("a release does not approve, and an approval does not release", () => {
  const { cluster, flow, jobId, decide } = release();
  flow.finish("build", 0);

  cluster.run({ kind: "hold-job", jobId });
  cluster.run({ kind: "release-job", jobId });
  const released = flow.words;
  cluster.run({ kind: "hold-job", jobId });
  decide(true);

  expect(released).toMatchObject({ deploy: "blocked" });
  expect(flow.words).toMatchObject({ deploy: "held" });
});

test("a step that waits for approval leaves its concurrency key to others", () => {
  const concurrency = { key: "production", overlap: "queue" } as const;
  const { cluster, flow, decide } = release({ concurrency });
  flow.finish("build", 0);
  const other = submitSteps(cluster, job(2), { fix: { concurrency } });
  other.start("fix");

  decide(true);
  const behind = flow.words;
  other.finish("fix", 0);

  expect(behind).toMatchObject({ deploy: "blocked" });
  expect(flow.words).toMatchObject({ deploy: "queued" });
});

test("each receiver is notified once, except one that wants only successes", () => {
  const target = (to: string, when: "failure" | "any" | "success") => ({ to, when, secret: "" });
  const notify = [
    target("command", "failure"),
    target("command", "any"),
    target("https://a.example", "success"),
  ];
  const { cluster, flow, jobId } = release({ notify });

  flow.finish("build", 0);
  cluster.run({ kind: "hold-job", jobId });
  cluster.run({ kind: "release-job", jobId });

  expect([...cluster.state.records(NOTIFICATION).values()].map(storedContent)).toMatchObject([
    { target: { to: "command" }, subject: { kind: "approval", job: { question: "Deploy?" } } },
  ]);
});

test("a snapshot keeps the decision and its author", () => {
  const { cluster, flow, jobId, decide } = release();
  flow.finish("build", 0);
  decide(true);

  const loaded = decodeState(encodeState(cluster.state));

  expect(flow.job("deploy").approval?.decidedBy).toStartWith("user/");
  expect(loaded.ok && loaded.value.jobs.get(jobId)?.approval).toEqual(flow.job("deploy").approval);
  expect(loaded.ok && loaded.value.stateHash()).toBe(cluster.state.stateHash());
});
