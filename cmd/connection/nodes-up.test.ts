import { expect, test } from "bun:test";
import { sampleNode, sampleStatus } from "../../engine/ui/view/testing/sample-model.ts";
import { nodesUp } from "./nodes-up.ts";

const server = ["server", "worker"];

test("a lost node is down, including a worker", () => {
  const found = sampleStatus();
  const nodes = [
    sampleNode("n1", { roles: server, liveness: "lost" }),
    sampleNode("w1", { roles: ["worker"] }),
    sampleNode("w2", { roles: ["worker"], liveness: "lost" }),
  ];

  const known = { found, nodes, ended: ["n3"], isLocal: true };

  // For a server, the Raft status takes precedence over the node list.
  expect(nodesUp(known)).toEqual({ up: "3 of 5 up", down: ["n3", "w2"] });
});

test("a worker that was drained before it disappeared is not down", () => {
  const departed = { roles: ["worker"], liveness: "lost", eligibility: "drained" };
  const nodes = [sampleNode("w1", departed), sampleNode("w2", { ...departed, liveness: "alive" })];

  const known = { found: sampleStatus(), nodes, ended: [], isLocal: true };

  expect(nodesUp(known)).toEqual({ up: "4 of 4 up", down: [] });
});

test("servers of a remote cluster in an unknown state are counted as unknown", () => {
  const { peers } = sampleStatus();
  const found = sampleStatus({ peers: peers.map((peer) => ({ ...peer, role: "unknown" })) });

  const known = { found, nodes: [], ended: [], isLocal: false };

  expect(nodesUp(known)).toEqual({ up: "0 of 3 up, 3 unknown", down: [] });
});
