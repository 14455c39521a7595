import { afterAll, expect, test } from "bun:test";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { nodeLog } from "../../cmd/data-root/cluster-file.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

const lab = new Lab();

afterAll(() => lab.close());

test("nodes that were repaired one after the other elect a leader after a restart of all", async () => {
  const cluster = await LocalCluster.serving(lab, "dev");
  const leader = await cluster.leader();
  const term = await termOf(cluster);
  for (const id of cluster.nodeIds.filter((each) => each !== leader)) {
    await cluster.kill(id);
    rmSync(join(cluster.root, id, "mark"));
    cluster.serve(id);
    await untilRepaired(cluster, id);
  }
  // A newer term would have hidden the bug.
  expect(await termOf(cluster)).toBe(term);

  for (const id of cluster.nodeIds) await cluster.kill(id);
  for (const id of cluster.nodeIds) cluster.serve(id);

  expect(cluster.nodeIds).toContain(await cluster.leader());
});

async function termOf(cluster: LocalCluster): Promise<number> {
  const client = cluster.client();
  const status = await client.getStatus();
  client.close();
  if (!status.ok) throw new Error(status.error.message);
  return status.value.term;
}

async function untilRepaired(cluster: LocalCluster, id: string): Promise<void> {
  const client = cluster.client([cluster.addressOf(id)]);
  await until(`${id} is whole`, async () => {
    const status = await client.getStatus();
    if (!status.ok) throw new Error(`${status.error.message}\n${cluster.tail(id)}`);
    return status.value.ready && status.value.warnings.length === 0;
  });
  client.close();
  expect(readFileSync(nodeLog(cluster.root, id), "utf8")).toContain("is damaged");
}
