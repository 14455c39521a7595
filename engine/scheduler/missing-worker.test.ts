import { expect, test } from "bun:test";
import type { NodeId } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import { lesser, restricted } from "../model/jobs/restricted.ts";
import { AT_DESK, addPersonalWorker } from "../state/testing/personal-worker.ts";
import { job, TestCluster } from "../state/testing/test-cluster.ts";
import { demandOf } from "./capacity.ts";
import { missingWorker } from "./missing-worker.ts";
import { WhyWaiting } from "./why-waiting.ts";

function waiting(fields: Partial<JobSpec>, workerOwner: string): TestCluster {
  const cluster = new TestCluster({ nodes: 1 });
  addPersonalWorker(cluster, workerOwner);
  cluster.submit(1, { ...AT_DESK, ...fields });
  return cluster;
}

function remedyIn({ state: view, now }: TestCluster): string | undefined {
  const none = new Set<NodeId>();
  return new WhyWaiting({ view, now, suspects: none, lowOnDisk: none }).of(job(1))?.remedy;
}

test.each([
  ["desk", "user/eve"],
  ["laptop", "user/alice"],
])("a job on %s first suggests a worker there, if desk has one of %s", (machine, owner) => {
  expect(remedyIn(waiting({ machine }, owner))).toStartWith(`run nl worker up on ${machine}`);
});

test.each([[[]], [["node=w1"]]])(
  "a worker that requires the admin role is named (%j)",
  (require) => {
    const cluster = new TestCluster({ nodes: 1 });
    addPersonalWorker(cluster, "user/alice", { labels: { "nl.account/user/alice": "admin" } });

    cluster.submit(1, restricted({ ...AT_DESK, require, labels: {} }));

    expect(remedyIn(cluster)).toMatch(/^w1 requires the admin role.*nl worker down --remove/);
  },
);

test("the job of an administrator's lesser credential is not advised to add a worker", () => {
  const remedy = remedyIn(waiting(lesser({ labels: {} }), "user/alice"));

  expect(remedy).toStartWith("your personal worker requires the admin role");
});

test("a job that requires another user's worker by name learns whose it is", () => {
  const { state: view, now } = waiting({ require: ["node=w1"] }, "user/eve");
  const none = new Set<NodeId>();

  const why = new WhyWaiting({ view, now, suspects: none, lowOnDisk: none }).of(job(1));

  expect(why?.words).toStartWith(
    "w1 is a personal worker, and runs only the jobs of eve with here",
  );
});

test("the setting of a personal worker is given to nl worker up", () => {
  expect(remedyIn(waiting({ require: ["disk=ssd"] }, "user/alice"))).toBe(
    "on desk, run nl worker up --label disk=ssd",
  );
});

test.each<[string, Partial<JobSpec>, string]>([
  ["has its worker", {}, "user/alice"],
  ["names no machine", { machine: "" }, "user/alice"],
  ["requires a node", { machine: "box", require: ["node=n1"] }, "user/alice"],
  ["belongs to a team", {}, "user/team:data"],
])("no worker is suggested for a job that %s", (_, fields, principal) => {
  const cluster = waiting(fields, "user/alice");
  const requirements = { ...demandOf(cluster.job(1)).requirements, principal };

  expect(missingWorker([...cluster.state.nodes.values()], requirements)).toBeNull();
});
