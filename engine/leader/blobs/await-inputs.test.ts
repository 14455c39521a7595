import { expect, test } from "bun:test";
import type { AttemptId, Index, NodeId, Term } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { NOTHING_RAN } from "../../model/jobs/run-facts.ts";
import { FakeCluster } from "../../replica/testing/fake-cluster.ts";
import { LEADER_SCHEDULE_CALLS } from "../../schedules/leader-plugin.ts";
import type { CommandBody } from "../../state/command.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { lineageOf } from "../../state/lineage/find-lineage.ts";
import { job, node, nodeInfo, specWith } from "../../state/testing/test-cluster.ts";
import { Leadership } from "../leadership.ts";
import { LEADER_DEFAULTS } from "../settings.ts";
import { AwaitInputs } from "./await-inputs.ts";

const SECOND = 1_000;

type Variant = { readonly isRemoved?: boolean; readonly array?: JobSpec["array"] };

/** Job 1 has left a file on n1, which is silent; job 2 waits for it. */
function waiting(
  producer: Partial<JobSpec> = {},
  { isRemoved = false, array = null }: Variant = {},
): FakeCluster {
  const cluster = new FakeCluster(3);
  cluster.start();
  const { replica, nodeId } = cluster.leader();
  const run = (body: CommandBody): void => {
    replica.propose({ principal: "user/alice", body }, () => {});
    cluster.world.advance(20);
  };
  const start = (number: number, change: Partial<JobSpec>): void => {
    const jobId = job(number);
    run({ kind: "submit-jobs", jobs: [{ jobId, spec: encodeSpec(specWith(change)) }] });
    const assignment = { jobId, number: 1, nodeId: node(number), cause: "first" } as const;
    run({ kind: "assign-attempts", assignments: [assignment] });
  };
  for (const number of [1, 2, 3]) {
    run({ kind: "register-node", node: nodeInfo(number) });
  }
  start(1, { artifacts: ["*"], ...producer });
  const attemptId = `${job(1)}.1` as AttemptId;
  const fence = replica.view.attempt(attemptId)?.fence ?? (0 as Index);
  const ended = { ...NOTHING_RAN, phase: "exited", end: "exited", exitCode: 0 } as const;
  run({ kind: "report-attempts", reports: [{ ...ended, attemptId, nodeId: node(1), fence }] });
  if (isRemoved) run({ kind: "remove-job", jobId: job(1) });
  const spec = encodeSpec(specWith({ after: [{ job: job(1), when: "success" }], array }));
  run({ kind: "submit-jobs", jobs: [{ jobId: job(2), spec }] });

  const { clock, timers, random } = cluster.world;
  const world = { clock, timers, random, logger: { log: () => {} }, notifier: { send: () => {} } };
  const leaderLink = { greet: () => {} };
  const others = {
    version: "test",
    isDiskLow: () => false,
    results: { read: () => {}, readBlob: () => {} },
    leaderLink,
  };
  const options = { nodeId, replica, ...world, ...others, settings: LEADER_DEFAULTS };
  const suspects: ReadonlySet<NodeId> = new Set([node(1)]);
  const leadership = new Leadership(1 as Term, options, LEADER_SCHEDULE_CALLS);
  const inputs = new AwaitInputs(leadership, { suspects: () => suspects, onChange: () => {} });
  inputs.start();
  const dependent = replica.view.element(job(2), 0) ?? replica.view.jobs.get(job(2));
  expect(dependent && inputs.mayStart(dependent)).toBe(false);
  return cluster;
}

test("output with no copy on a silent node is recomputed once, as its own user", () => {
  const cluster = waiting();
  const { view } = cluster.leader().replica;
  const reruns = () =>
    lineageOf(view, job(1))
      .jobs.slice(1)
      .map(({ principal }) => principal);

  cluster.world.advance(60 * SECOND);
  expect(reruns()).toEqual([]);

  cluster.world.advance(60 * SECOND);
  expect(reruns()).toEqual(["user/alice"]);
});

test("a job whose inputs cannot be recomputed fails with the cause at its start timeout", () => {
  const cluster = waiting({ once: true });
  const dependent = () => cluster.leader().replica.view.jobs.get(job(2));

  cluster.world.advance(590 * SECOND);
  expect(dependent()).toMatchObject({ state: "pending", run: null });

  cluster.world.advance(20 * SECOND);
  expect(dependent()).toMatchObject({ state: "failed", reason: "not-started" });
  expect(dependent()?.run?.detail).toContain(
    "node n1 is not responding, and no other node has a copy",
  );
});

test("a job whose dependency was removed fails without an attempt, and names it", () => {
  const cluster = waiting({}, { isRemoved: true });

  cluster.world.advance(5 * SECOND);

  expect(cluster.leader().replica.view.jobs.get(job(2))).toMatchObject({
    state: "failed",
    run: { attempt: 0, detail: expect.stringContaining(`job ${job(1)} has been deleted`) },
  });
});

test.each([{ count: 100_000 }, { count: 0, itemsFrom: job(1) }])(
  "an array with %j fails as a whole when an input will never come",
  (size) => {
    const array = { ...size, maxParallel: 1, items: [], only: [] };
    const cluster = waiting({}, { isRemoved: true, array });

    cluster.world.advance(5 * SECOND);

    expect(cluster.leader().replica.view.jobs.get(job(2))).toMatchObject({
      state: "failed",
      reason: "not-started",
      run: { detail: expect.stringContaining(`job ${job(1)} has been deleted`) },
    });
  },
);
