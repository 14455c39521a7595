import { afterAll, expect, spyOn, test } from "bun:test";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Client } from "../../engine/client/client.ts";
import { failWith } from "../../engine/model/error-code.ts";
import { STAYS_STOPPED } from "../../engine/model/node/node-warnings.ts";
import { ClusterStatus } from "../../proto/gen/nl/v1/cluster.ts";
import type { World } from "../cli/world.ts";
import { agentFile, type LocalCluster, nodeDirectory, nodeLog } from "../data-root/cluster-file.ts";
import { writeProcessFile } from "../data-root/process-file.ts";
import { Steps } from "../print/steps.ts";
import { START_LIMIT_MILLIS, Waiting } from "./waiting.ts";

const root = mkdtempSync(join(tmpdir(), "nl-waiting-"));
afterAll(() => rmSync(root, { recursive: true }));

/** The agent's file is a pipe that names a living process once, and is then removed. */
function exitAfterFirstCheck(id: string): Bun.Subprocess {
  const [living, file] = [join(root, "living.json"), agentFile(root, id)];
  writeProcessFile(living, process.pid);
  Bun.spawnSync(["mkfifo", file]);
  return Bun.spawn(["sh", "-c", 'exec >"$1"; rm "$1"; cat "$0"', living, file]);
}

test("an agent that exits during a check is reported with its error, not as a missing quorum", async () => {
  const node = { id: "n1", rpcPort: 1, httpPort: 2 };
  const cluster: LocalCluster = { format: 1, name: "dev", clusterId: "c", nodes: [node] };
  const world = { err: () => {}, interrupted: new AbortController().signal } as unknown as World;
  const client = { getStatus: async () => failWith("no_leader", "no leader") } as unknown as Client;
  const options = { root, cluster, isNew: false, only: "n1", steps: new Steps(world), world };
  mkdirSync(nodeDirectory(root, "n1"));
  writeFileSync(nodeLog(root, "n1"), "error: cannot listen\n");
  await using _ = exitAfterFirstCheck("n1");

  const leader = new Waiting(options, [{ node, logFrom: 0 }], client).leader();

  await expect(leader).rejects.toThrow("n1 did not start: cannot listen");
});

test("a node that the cluster rejects ends a call that hangs, and no restart is advised", async () => {
  const node = { id: "n3", rpcPort: 1, httpPort: 2 };
  const cluster: LocalCluster = { format: 1, name: "dev", clusterId: "c", nodes: [node] };
  const world = { err: () => {}, interrupted: new AbortController().signal } as unknown as World;
  const client = { getStatus: () => new Promise(() => {}) } as unknown as Client;
  const options = { root, cluster, isNew: false, steps: new Steps(world), world };
  mkdirSync(nodeDirectory(root, "n3"));
  writeFileSync(nodeLog(root, "n3"), `${STAYS_STOPPED}\nerror: n4 rejects this node\n`);

  const leader = new Waiting(options, [{ node, logFrom: 0 }], client).leader();

  await expect(leader).rejects.toThrow("the cluster continues without this machine");
});

test("without a leader, the voters on other machines that the quorum needs are named", async () => {
  const node = { id: "n2", rpcPort: 1, httpPort: 2 };
  const cluster: LocalCluster = { format: 1, name: "dev", clusterId: "c", nodes: [node] };
  const world = { err: () => {}, interrupted: new AbortController().signal } as unknown as World;
  const value = ClusterStatus.fromPartial({
    peers: ["n2", "a", "b"].map((nodeId) => ({ nodeId })),
  });
  const client = { getStatus: async () => ({ ok: true, value }) } as unknown as Client;
  const options = { root, cluster, isNew: false, steps: new Steps(world), world };
  using clock = spyOn(performance, "now");
  clock.mockReturnValueOnce(0).mockReturnValue(START_LIMIT_MILLIS + 1);

  const leader = new Waiting(options, [], client).leader();

  await expect(leader).rejects.toThrow("needs voters on other machines: a, b");
});
