import { expect, test } from "bun:test";
import type { JobSpec } from "../model/job-spec.ts";
import type { RegisterNode } from "../state/command.ts";
import { node } from "../state/testing/test-cluster.ts";
import { demandOf } from "./capacity.ts";
import { matchingNodes } from "./matching-nodes.ts";
import { PlannedCluster } from "./testing/planned-cluster.ts";
import { isUnrunnable, unsuitedText } from "./unmet-demands.ts";

const on = (host: string, more = {}): Partial<RegisterNode> => ({
  labels: { "nl.host": host, "nl.machine": host, "nl.account/user/alice": "", ...more },
  drivers: ["plain"],
});

/** n1 and n2 share a machine, and n1 is drained. n3 has no plain driver, and n4 runs no jobs. */
function withJob(change: Partial<JobSpec>, featureLevel?: number): PlannedCluster {
  const box = { ...on("box", { role: "web", "nl.shared//nfs": "" }), drivers: ["docker"] };
  const nodes = [on("desk"), on("desk"), box, { ...on("hub"), roles: ["server" as const] }];
  const cluster = new PlannedCluster(nodes, featureLevel);
  cluster.run({ kind: "drain-node", nodeId: node(1), deadlineMillis: 1, message: "" });
  cluster.submit(1, change);
  return cluster;
}

test.each<[Partial<JobSpec>, string[]]>([
  [{ driver: "plain" }, ["n1", "n2", "n3"]],
  [{ require: ["role=web"] }, ["n3"]],
  [{ driver: "plain", skipUnsuited: true }, ["n2"]],
  [{ here: "/srv", machine: "desk" }, ["n2"]],
  [{ here: "/srv", machine: "desk", skipUnsuited: true }, ["n2"]],
  [{ here: "/srv", machine: "desk,box,attic" }, ["n2", "n3", "attic"]],
  [{ here: "/nfs/logs", machine: "laptop" }, ["n3"]],
])("all_nodes with %j has elements for %j", (change, value) => {
  const cluster = withJob(change);

  expect(matchingNodes(cluster.state, cluster.job(1))).toEqual({ ok: true, value });
});

test("the previous feature level leaves out the nodes that cannot run the job", () => {
  const cluster = withJob({ driver: "plain" }, 14);

  expect(matchingNodes(cluster.state, cluster.job(1))).toEqual({ ok: true, value: ["n2"] });
});

test("only a node that lacks something is unsuited", () => {
  const cluster = withJob({ driver: "plain" });
  const [, suited, unsuited] = [...cluster.state.nodes.values()].map((one) =>
    unsuitedText(cluster.state, one, demandOf(cluster.job(1))),
  );

  expect([suited, unsuited]).toEqual(["", "n3 has none of the drivers plain"]);
});

test.each<[Partial<JobSpec>, boolean]>([
  [{ require: ["role=db"] }, true],
  [{ require: ["role=web"], driver: "plain" }, true],
  [{ require: ["node=n1"] }, false],
])("whether no node could ever run a job with %j is %p", (change, expected) => {
  const cluster = withJob(change);

  expect(isUnrunnable(cluster.state, demandOf(cluster.job(1)))).toBe(expected);
});
