import { expect, test } from "bun:test";
import type { JobSpec } from "../model/job-spec.ts";
import { labelsOfNode } from "../model/jobs/constraints.ts";
import { restricted } from "../model/jobs/restricted.ts";
import { NO_PERMISSIONS, type Permissions } from "../model/node/permissions.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { job, node, nodeInfo, specWith, TestCluster } from "../state/testing/test-cluster.ts";
import { PLAN_LIMITS, type PlanInput, plan } from "./plan.ts";
import { WhyWaiting } from "./why-waiting.ts";

function clusterOf(...nodes: readonly Partial<Permissions>[]): TestCluster {
  const cluster = new TestCluster({ nodes: nodes.length });
  nodes.forEach((permissions, i) => {
    const labels = labelsOfNode({ ...NO_PERMISSIONS, ...permissions });
    cluster.run({ kind: "register-node", node: nodeInfo(i + 1, { labels }) });
  });
  return cluster;
}

const inputOf = (cluster: TestCluster): PlanInput => ({
  view: cluster.state,
  now: cluster.now,
  policy: "least-loaded",
  limits: PLAN_LIMITS,
  suspects: new Set(),
  unanswering: new Set(),
  lowOnDisk: new Set(),
  inFlight: [],
});

/** The node of each job, in order. */
const placements = (cluster: TestCluster): readonly string[] =>
  plan(inputOf(cluster)).assignments.map(({ nodeId }) => nodeId);

const mounting = (source: string, readOnly = false): Partial<JobSpec> => ({
  volumes: [{ source, target: "/x", readOnly }],
});

test("jobs are placed on nodes that offer what they require", () => {
  const cluster = clusterOf(
    { hostNetwork: true, devices: ["/dev/fuse"] },
    { volumes: { cache: "/srv/cache" }, folders: [{ path: "/srv/data/", readOnly: true }] },
    { folders: [{ path: "/srv/data", readOnly: false }], gpus: true, rootUser: true },
  );
  cluster.submit(1, { network: "host" });
  cluster.submit(2, { devices: ["/dev/fuse"] });
  cluster.submit(3, mounting("cache"));
  cluster.submit(4, mounting("/srv//data"));
  cluster.submit(5, { gpus: "1", user: "0" });
  cluster.submit(6, mounting("/srv/data", true));

  expect(placements(cluster)).toEqual(["n1", "n1", "n2", "n3", "n3", "n2"]);
});

test("a job that no node can run reports what is missing and how to provide it", () => {
  const cluster = clusterOf({}, { gpus: true });
  cluster.submit(1, mounting("cache"));

  expect(placements(cluster)).toEqual([]);
  expect(new WhyWaiting(inputOf(cluster)).of(job(1))).toEqual({
    remedy: "nl agent --volume cache=/PATH",
    nodeChange: { nodeId: "", settings: [{ name: "volume", value: "cache=/PATH" }], preface: "" },
    words: "waits for a node that offers the volume cache: nl agent --volume cache=/PATH",
    position: 0,
    nodes: [
      { nodeId: node(1), reason: "does not offer the volume cache" },
      { nodeId: node(2), reason: "does not offer the volume cache" },
    ],
  });
});

test("a node's owner can mount any directory; others who request it delay no job", () => {
  const cluster = clusterOf({ owner: { principal: "user/alice", uid: 1000, gid: 1000 } });
  const spec = encodeSpec(specWith(mounting("/home/alice")));
  for (const [number, principal] of [
    [1, "user/bob"],
    [2, "user/alice"],
  ] as const) {
    const jobs = [{ jobId: job(number), spec }];
    cluster.change({ kind: "submit-jobs", jobs }, { principal });
  }

  expect(plan(inputOf(cluster)).assignments.map(({ jobId }) => jobId)).toEqual([job(2)]);
});

test("a job submitted without the admin role is not placed by the owner's rights", () => {
  const cluster = clusterOf({ owner: { principal: "user/alice", uid: 1000, gid: 1000 } });
  cluster.submit(1, restricted(specWith(mounting("/home/alice"))));

  expect(placements(cluster)).toEqual([]);
});

test("a job submitted without the admin role avoids nodes that reserve the plain driver", () => {
  const cluster = clusterOf({}, {});
  for (const [i, plainFor] of (["user/alice", "everyone"] as const).entries()) {
    const labels = labelsOfNode(NO_PERMISSIONS, plainFor);
    const drivers = ["landlock", "plain"];
    cluster.run({ kind: "register-node", node: nodeInfo(i + 1, { labels, drivers }) });
  }
  for (const [i, driver] of (["auto", "auto", "plain"] as const).entries()) {
    cluster.submit(i + 1, restricted(specWith({ driver })));
  }

  expect(placements(cluster)).toEqual(["n2", "n2", "n2"]);
});

test.each([
  ["plain", "unshare", "nl agent --allow plain"],
  ["auto", "plain", "needs the admin role"],
] as const)(
  "a job for %s on a node with only %s reports what the node lacks",
  (driver, has, words) => {
    const cluster = clusterOf({});
    const labels = labelsOfNode(NO_PERMISSIONS, has === "plain" ? "admins" : "nobody");
    cluster.run({ kind: "register-node", node: nodeInfo(1, { labels, drivers: [has] }) });
    cluster.submit(1, restricted(specWith({ driver })));

    expect(new WhyWaiting(inputOf(cluster)).of(job(1))?.words).toContain(words);
  },
);
