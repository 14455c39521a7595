import { expect, test } from "bun:test";
import { err, ok } from "../../lib/result.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { ResultReader } from "../../platform/result-reader.ts";
import type { CommandBody } from "../../state/command.ts";
import { encodeSpec } from "../../state/jobs/spec-codec.ts";
import { job, node, reportOf, specWith } from "../../state/testing/test-cluster.ts";
import { LedCluster, registration } from "../testing/led-cluster.ts";

const PART: Partial<JobSpec> = {
  array: { count: 0, maxParallel: 0, items: [], only: [], itemsFrom: job(1) },
  after: [{ job: job(1), when: "success" }],
  startTimeoutMillis: 5_000,
};

function start() {
  const cluster = new LedCluster(3);
  for (const number of [1, 2, 3]) cluster.register(node(number));
  cluster.world.advance(1_000);
  const { replica } = cluster.leading().node;
  const propose = (body: CommandBody, principal = "user/alice") => {
    replica.propose({ principal, body }, () => {});
    cluster.world.advance(100);
  };
  const submit = (number: number, change: Partial<JobSpec>, principal?: string) => {
    const jobs = [
      { jobId: job(number), spec: encodeSpec(specWith({ driver: "plain", ...change })) },
    ];
    propose({ kind: "submit-jobs", jobs }, principal);
  };
  const runList = (read: ResultReader["read"], change: Partial<JobSpec> = {}) => {
    cluster.results.read = read;
    submit(1, { name: "list", result: "./l.json", ...change });
    const reports = replica.view
      .attemptsOf(job(1))
      .map((attempt) => reportOf(attempt, { end: "exited", exitCode: 0 }));
    propose({ kind: "report-attempts", reports });
  };
  return { cluster, submit, runList, second: () => replica.view.jobs.get(job(2)) };
}

const twoItems: ResultReader["read"] = ({ path }, done) =>
  done(
    ok(path === "l.json" ? { kind: "found", bytes: Buffer.from("[1,2]") } : { kind: "missing" }),
  );

const unavailable: ResultReader["read"] = (_, done) => done(err("n2 is not responding"));

test("a result that is unavailable for a while is read again", () => {
  const { cluster, submit, runList, second } = start();
  runList(unavailable);
  submit(2, PART);
  expect(second()).toMatchObject({ state: "running" });

  cluster.results.read = twoItems;
  cluster.world.advance(1_500);

  expect(second()?.links?.elements?.created).toBe(2);
});

test("a result that stays unavailable fails the array at its start timeout", () => {
  const { cluster, submit, runList, second } = start();
  runList(unavailable);
  submit(2, PART);

  cluster.world.advance(7_000);

  const detail = "items_from: cannot read the result of list: n2 is not responding";
  expect(second()).toMatchObject({ state: "failed", run: { detail } });
});

test("the result of another user's job is not read", () => {
  const { submit, runList, second } = start();
  runList(twoItems);

  submit(2, PART, "user/bob");

  expect(second()?.run?.detail).toContain("belongs to another user");
});

test("a source without a result fails the array", () => {
  const { submit, runList, second } = start();
  runList(twoItems, { result: "" });

  submit(2, PART);

  expect(second()?.run?.detail).toContain("list has no result");
});

test("a job that gets no node within its pending_timeout fails with what it waited for", () => {
  const { cluster, submit, second } = start();
  submit(2, { require: ["node=n9"], pendingTimeoutMillis: 3_000 });
  cluster.world.advance(2_500);
  expect(second()?.state).toBe("pending");

  cluster.world.advance(2_000);

  expect(second()).toMatchObject({ state: "failed", reason: "pending-timeout" });
  expect(second()?.run?.detail).toContain("node=n9");
});

test("a retry's wait for another node does not count toward its pending timeout", () => {
  const cluster = new LedCluster(3);
  for (const number of [1, 2]) cluster.register(node(number));
  const { node: leader, duties } = cluster.leading();
  const { view } = leader.replica;
  const propose = (body: CommandBody): void => {
    leader.replica.propose({ principal: "user/alice", body }, () => {});
    cluster.world.advance(100);
  };
  const retries = { ...specWith().retries, count: 1, backoffMillis: 100 };
  const spec = encodeSpec(specWith({ driver: "plain", retries, pendingTimeoutMillis: 2_000 }));
  propose({ kind: "submit-jobs", jobs: [1, 2].map((number) => ({ jobId: job(number), spec })) });
  const failed = view.attemptsOf(job(1));

  const reports = failed.map((attempt) => reportOf(attempt, { end: "exited", exitCode: 1 }));
  propose({ kind: "report-attempts", reports });
  const states = Array.from({ length: 8 }, () => {
    for (const number of [1, 2]) duties.register(registration(node(number)), () => {});
    cluster.world.advance(4_000);
    return view.jobs.get(job(1))?.state;
  });

  expect(states).toEqual([...Array.from({ length: 7 }, () => "pending" as const), "assigned"]);
  expect(view.jobs.get(job(1))?.run).toMatchObject({ attempt: 2, nodeId: failed[0]?.nodeId });
});
