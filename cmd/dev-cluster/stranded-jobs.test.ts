import { expect, test } from "bun:test";
import { ok } from "../../engine/lib/result.ts";
import { strandedJobs } from "./stranded-jobs.ts";

/** Each node runs one job. The names of servers start with `n`. */
function clusterWith(ids: readonly string[]): Parameters<typeof strandedJobs>[0] {
  const roles = (id: string): string[] => (id.startsWith("n") ? ["server"] : ["worker"]);
  const nodes = ids.map((id) => ({ id, roles: roles(id), liveness: "alive" }));
  const jobs = ids.map((nodeId) => ({ nodeId, jobId: `on-${nodeId}` }));
  const client = { listNodes: async () => ok({ nodes }), getLiveUsage: async () => ok({ jobs }) };
  return client as unknown as Parameters<typeof strandedJobs>[0];
}

test("lists the jobs of other nodes if no quorum remains", async () => {
  const client = clusterWith(["n1", "n2", "n3", "w1"]);

  expect(await strandedJobs(client, ["n1", "n2"], [])).toEqual(["on-n3", "on-w1"]);
});

test("lists no job if a quorum remains, here or on other machines", async () => {
  const client = clusterWith(["n1", "n2", "n3", "w1"]);

  expect(await strandedJobs(client, ["n1"], [])).toEqual([]);
  expect(await strandedJobs(client, ["n1", "n2", "n3"], ["n1", "n2"])).toEqual([]);
});
