import { join } from "node:path";
import type { Result } from "../../../engine/lib/result.ts";
import { mintJobId, type NodeId, type PeerId, type UnixMillis } from "../../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../../engine/model/job-fields/spec-defaults.ts";
import { bunClock, bunRandom, bunTimers } from "../../../engine/node/bun-platform.ts";
import { newNodes } from "../../../engine/node/create-cluster.ts";
import type { LogValue } from "../../../engine/platform/logger.ts";
import { createReplica } from "../../../engine/replica/create-replica.ts";
import type { Replica, ReplicaOptions } from "../../../engine/replica/replica.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { initDataDirectory } from "../../../engine/storage/data-directory.ts";
import { SnapshotFiles } from "../../../engine/storage/snapshots/snapshot-files.ts";
import { WorkerLogStore } from "../../../engine/storage/worker-log-store.ts";
import type { CallbackMeter } from "./callback-meter.ts";
import type { FakeLeader } from "./fake-leader.ts";

/** One replica without peers or an API, on the real log store and snapshot files, in this process. */

const CLUSTER_ID = "bench";
const NODE_ID = "n1" as NodeId;
export const PEER_ID = 1 as PeerId;

/** Submits one entry of jobs. */
export function propose(
  replica: Replica,
  jobs: Extract<CommandBody, { kind: "submit-jobs" }>["jobs"],
): Promise<unknown> {
  const body: CommandBody = { kind: "submit-jobs", jobs };
  return awaitOutcome((done) => replica.propose({ principal: "user/bench:admin", body }, done));
}

const random = bunRandom();
export const mintId = () => mintJobId((n) => Math.floor((random.below(2 ** 30) / 2 ** 30) * n));

/** Returns a different spec for each name. */
export const encodedSpec = (name: string): Uint8Array =>
  encodeSpec({
    ...SPEC_DEFAULTS,
    name: "bench",
    command: ["sh", "-ec", `echo ${name}`],
    image: "",
    env: {},
    labels: {},
  });

export function found(directory: string): void {
  const members = [
    { nodeId: NODE_ID, peerId: PEER_ID, storeId: "bench-store", rpcAddress: "", httpAddress: "" },
  ];
  const at = Date.now() as UnixMillis;
  const [node] = newNodes({ clusterId: CLUSTER_ID, clusterName: "bench", at, members });
  const made = node && initDataDirectory({ ...node, directory });
  if (!made?.ok) throw new Error(made?.error.detail ?? "no node");
}

export type Logged = Map<string, Readonly<Record<string, LogValue>>>;

type Around = {
  /** Collects what the replica logs, by its message. */
  readonly logged?: Logged;
  /** A replica with a fake leader never campaigns. */
  readonly leader?: FakeLeader;
  /** Measures the replica's time in callbacks from timers and stores. */
  readonly meter?: CallbackMeter;
};

export function open(
  directory: string,
  policy: ReplicaOptions["snapshots"],
  { logged, leader, meter }: Around = {},
): Replica {
  const watched = <T extends object>(port: T): T => meter?.watch(port) ?? port;
  const nobody = { start: () => {}, setPeers: () => {}, send: () => {}, stop: () => {} };
  return createReplica({
    nodeId: NODE_ID,
    peerId: PEER_ID,
    clusterId: CLUSTER_ID,
    tickMillis: 100,
    electionTicks: 10,
    heartbeatTicks: 2,
    maxWaitingProposals: 256,
    commitWaitMillis: 60_000,
    snapshots: policy,
    campaigns: leader === undefined,
    platform: {
      clock: bunClock(),
      timers: watched(bunTimers()),
      random,
      logStore: watched(new WorkerLogStore({ directory, expected: null })),
      snapshots: watched(leader?.store ?? new SnapshotFiles(join(directory, "snapshots"))),
      snapshotLink: watched(leader ?? nobody),
      transport: nobody,
      logger: { log: (_level, message, fields = {}) => logged?.set(message, fields) },
    },
  });
}

export async function start(replica: Replica, limitMillis = 60_000): Promise<void> {
  await boot(replica);
  await until(() => replica.status().ready && replica.status().role === "leader", limitMillis);
}

/** Loads the replica's data, without waiting for a leader. */
export const boot = (replica: Replica): Promise<void> =>
  awaitOutcome((done) => replica.start(done));

/** A port's answer as a promise. */
export function awaitOutcome<T>(
  start: (done: (answer: Result<T, { readonly kind: string }>) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    start((answer) => {
      if (answer.ok) resolve(answer.value);
      else reject(new Error(JSON.stringify(answer.error)));
    });
  });
}

export async function until(isReached: () => boolean, limitMillis: number): Promise<void> {
  const deadline = performance.now() + limitMillis;
  while (!isReached()) {
    if (performance.now() > deadline) throw new Error("the benchmark timed out");
    await Bun.sleep(5);
  }
}
