import { expect } from "bun:test";
import { isAlive } from "../processes.ts";
import { until } from "../until.ts";
import { saveBackups } from "./old-backups.ts";
import type { OldCluster } from "./old-cluster.ts";
import { createHistory, expectArtifactAsInput, readStored } from "./old-history.ts";
import { output } from "./old-pipelines.ts";

/**
 * Kills the servers of a release at different points of their log, and opens their data and the
 * backups with this version alone.
 */
export async function openAfterCrash(cluster: OldCluster): Promise<void> {
  const { now } = cluster;
  const before = await createHistory(cluster);
  const expectBackups = await saveBackups(cluster, before);
  await Promise.all([cluster.stopWorker(), ...before.work.map((work) => work.stop?.())]);
  const late = await killAtDifferentIndexes(cluster);
  const oldHosts = now.processes();

  cluster.startWorker();
  for (const work of before.work) work.start?.();
  await cluster.startAll();
  await cluster.untilRaised();

  expect(oldHosts).not.toBeEmpty();
  await until("the old task hosts have ended", () => !oldHosts.some(isAlive));
  expect(await readStored(cluster, before.ids)).toEqual(before.stored);
  expect(await readStored(cluster, late.ids)).toEqual(late.stored);
  expect(late.ids.map((id) => cluster.witness.starts(id))).toEqual([1]);
  await expectSameState(cluster);
  await expectArtifactAsInput(cluster, before.ids.at(-1));
  await Promise.all(before.work.map((work) => work.expectUnchanged("n3")));
  await Promise.all(before.work.map((work) => work.expectToContinue()));
  await output(now, ["cluster", "join", "--revoke", before.token]);
  expect(await output(now, ["node", "ls"])).toMatch(/^n3 .* drain/m);
  await output(now, ["down"]);
  await expectBackups();
}

/** Leaves n3 without the last job, and n1 with an entry that no other server has. */
async function killAtDifferentIndexes(cluster: OldCluster) {
  const { now, witness } = cluster;
  await cluster.makeLeader("n1");
  await now.kill("n3");
  const ids = [await cluster.submit(`echo late; ${witness.script("true")}`, cluster.onNode("n1"))];
  await Promise.all(ids.map((id) => cluster.wait(id)));
  const stored = await readStored(cluster, ids);
  await cluster.makeLeader("n1");
  const ofLeader = cluster.connect([now.addressOf("n1")]);
  const { commitIndex } = await until("n1 responds", () => cluster.status("n1"));
  await now.kill("n2");
  const unanswered = ofLeader.drainNode({ nodeId: "n3", deadlineMillis: 0, message: "tail" });
  // On a slow machine, n1 may notice the loss of its quorum before the request arrives.
  await until("n1 has a longer log, or no longer leads", async () => {
    const status = await cluster.status("n1");
    return status !== null && (status.lastIndex > commitIndex || status.leaderId !== "n1");
  });
  await now.kill("n1");
  ofLeader.close();
  await unanswered;
  return { ids, stored };
}

async function expectSameState(cluster: OldCluster): Promise<void> {
  const hashes = await until("the servers are at the same index", async () => {
    const all = await Promise.all(cluster.now.nodeIds.map((id) => cluster.status(id)));
    const isLevel = all.every((one) => one !== null && one.appliedIndex === all[0]?.appliedIndex);
    return isLevel && all.map((one) => one?.stateHash);
  });
  expect(new Set(hashes).size).toBe(1);
}
