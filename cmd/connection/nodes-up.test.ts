import { expect, test } from "bun:test";
import { sampleNode, sampleStatus } from "../../engine/ui/view/testing/sample-model.ts";
import { nodesUp } from "./nodes-up.ts";

const server = ["server", "worker"];

test("a node that is lost, suspect or stopped is not up", () => {
  const found = sampleStatus();
  const nodes = [
    sampleNode("n1", { roles: server, lowDisk: true }),
    sampleNode("w1", { roles: ["worker"], liveness: "suspect" }),
    sampleNode("w2", { roles: ["worker"], liveness: "lost" }),
  ];

  const known = { found, nodes, ended: ["n3"], isLocal: true };

  expect(nodesUp(known)).toEqual({
    up: "2 of 5 up: 1 disk full",
    down: ["n3", "w2"],
  });
});

test("a suspect node is down only if it is a server that is known to have stopped", () => {
  const nodes = ["n1", "n3"].map((id) => sampleNode(id, { roles: server, liveness: "suspect" }));

  const known = { found: sampleStatus(), nodes, ended: ["n3"], isLocal: true };

  expect(nodesUp(known)).toEqual({ up: "1 of 3 up", down: ["n3"] });
});

test("a worker that was drained before it disappeared is not down", () => {
  const departed = { roles: ["worker"], liveness: "lost", eligibility: "drained" };
  const nodes = [sampleNode("w1", departed), sampleNode("w2", { ...departed, liveness: "alive" })];

  const known = { found: sampleStatus(), nodes, ended: [], isLocal: true };

  expect(nodesUp(known)).toEqual({ up: "4 of 4 up: 1 drained", down: [] });
});

test("servers of a remote cluster in an unknown state are counted as unknown", () => {
  const { peers } = sampleStatus();
  const found = sampleStatus({ peers: peers.map((peer) => ({ ...peer, role: "unknown" })) });

  const known = { found, nodes: [], ended: [], isLocal: false };

  expect(nodesUp(known)).toEqual({ up: "0 of 3 up, 3 unknown", down: [] });
});
