import { expect, test } from "bun:test";
import { ok } from "../../engine/lib/result.ts";
import { otherNodesNote } from "./other-nodes.ts";

type Reader = Parameters<typeof otherNodesNote>[0];

/** Each node runs one job. The names of voters start with `n`. */
function clusterWith(ids: readonly string[], lost = ""): Reader {
  const role = (id: string): string => (id.startsWith("n") ? "voter" : "learner");
  const members = ids.map((nodeId) => ({
    nodeId,
    role: role(nodeId),
    liveness: nodeId === lost ? "lost" : "alive",
  }));
  const jobs = ids.map((nodeId) => ({ nodeId, jobId: `on-${nodeId}` }));
  return {
    listNodes: async () => ok({ nodes: ids.map((id) => ({ id })) }),
    listMembers: async () => ok({ members }),
    getLiveUsage: async () => ok({ jobs }),
  } as unknown as Reader;
}

test("lists the jobs of other nodes if no quorum remains", async () => {
  const client = clusterWith(["n1", "n2", "n3", "s1"]);

  expect(await otherNodesNote(client, ["n1", "n2"], [])).toEndWith("2 running jobs: on-n3 on-s1");
});

test("reports that other machines continue, however many standbys stop", async () => {
  const client = clusterWith(["n1", "s1", "s2", "n2", "n3"]);

  expect(await otherNodesNote(client, ["n1", "s1", "s2"], [])).toContain("continue on n2 n3;");
});

test("reports that other machines will continue when a voter returns", async () => {
  const note = await otherNodesNote(clusterWith(["n1", "n2", "n3"], "n3"), ["n1"], []);

  expect(note).toContain("continue on n2 n3 once enough of them respond;");
  expect(note).toContain("running jobs: on-n2");
});

test("reports nothing if a quorum remains here", async () => {
  const client = clusterWith(["n1", "n2", "n3", "s1"]);

  expect(await otherNodesNote(client, ["n1", "n2", "n3"], ["n1", "n2"])).toBeNull();
});
