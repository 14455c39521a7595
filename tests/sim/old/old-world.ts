import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { type JobId, mintJobId, type NodeId } from "../../../engine/model/ids.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { must } from "../checker.ts";
import { Fleet } from "../machines/fleet.ts";
import { FleetClient } from "../machines/fleet-client.ts";
import { createNemesis } from "../machines/machines-world.ts";
import type { SiteNode } from "../machines/site.ts";
import type { Nemesis } from "../nemesis.ts";
import { type NodeProfile, nodeProfile } from "../node/node-profile.ts";
import { scriptCommand } from "../node/sim-task.ts";
import type { CreateWorld } from "../run.ts";
import { SimRandom } from "../world/sim-random.ts";

type Scene = {
  readonly fleet: Fleet;
  readonly client: FleetClient;
  readonly random: SimRandom;
  readonly worker: SiteNode;
  readonly acknowledged: JobId[];
  /** The nodes that have not run this version. */
  readonly old: Set<NodeId>;
};

/** Longer than the leader waits for absent nodes. */
const CLOSED_MILLIS = 2_000;

/**
 * The worlds of the `old` layer. An older release is simulated by servers that register its level,
 * and by a client that also writes its leader's assignments.
 */
export const createOldWorld: CreateWorld = (seed, trace, limits) => {
  const random = new SimRandom(seed, "old");
  const profile = oldProfile(random);
  const fleet = new Fleet(seed, trace, profile);
  const { time, observer } = fleet.cluster;
  const old = new Set(fleet.servers.map(({ nodeId }) => nodeId));
  const worker: SiteNode = fleet.installWorker(
    { name: "desk", bootCount: 0, isLost: false },
    { featureLevel: () => (old.has(worker.nodeId) ? profile.featureLevel : FEATURE_LEVEL) },
  );
  old.add(worker.nodeId);
  let riseIndex = Number.POSITIVE_INFINITY;
  observer.add({
    name: "old nodes",
    onCommands: (_, { featureLevel, appliedIndex }) => {
      if (featureLevel >= OLDEST_LEVEL) riseIndex = Math.min(riseIndex, appliedIndex);
    },
    onTaskStarted: ({ nodeId, attemptId }) =>
      must(!old.has(nodeId), "an old node gets no work", () => `${nodeId} runs ${attemptId}`),
  });
  const scene = { fleet, client: new FleetClient(fleet), random, worker, acknowledged: [], old };
  return {
    observer,
    get now() {
      return time.now;
    },
    run() {
      runOldRelease(scene);
      stopUnevenly(scene);
      startThisVersion(scene, createNemesis(fleet, new SimRandom(seed, "nemesis"), limits));
      submit(scene);
      awaitJobs(scene);
      awaitSnapshots(scene, riseIndex);
      settleOldNodes(scene);
      return { seed, hash: observer.hash, millis: time.now, coverage: observer.coverage };
    },
  };
};

function oldProfile(random: SimRandom): NodeProfile {
  const profile = nodeProfile(random);
  return {
    ...profile,
    nodeCount: 3,
    featureLevel: 1 + random.below(OLDEST_LEVEL - 1),
    snapshots: { ...profile.snapshots, entries: random.pick([100_000, 12, 5]) },
    tickMillis: 100,
    heartbeatTicks: 3,
    storeLimitsBytes: [2 ** 30],
    isAboutMachines: true,
    jobsKeptMillis: 3_600_000,
  };
}

function runOldRelease(scene: Scene): void {
  const { fleet, client, random } = scene;
  fleet.restoreAll();
  client.await("liveness", () =>
    fleet.nodes.every(({ nodeId }) => client.view().nodes.get(nodeId)?.registered)
      ? ""
      : "a node has not registered",
  );
  for (let i = 0; i < 6; i++) {
    const jobId = submit(scene);
    if (random.chance(0.5)) continue;
    const { nodeId } = random.pick(fleet.nodes);
    const assignments = [{ jobId, number: 1, nodeId, cause: "first" } as const];
    client.write({ kind: "assign-attempts", assignments });
  }
}

/** A follower misses the last commits, and the leader is left with entries that may never commit. */
function stopUnevenly(scene: Scene): void {
  const { fleet, client, random } = scene;
  const { cluster } = fleet;
  const follower = () => random.pick(fleet.servers.filter(isFollower));
  const isFollower = ({ peerId }: SiteNode): boolean =>
    cluster.driver(peerId) !== null && peerId !== fleet.leader();
  client.leader();
  cluster.crash(follower().peerId, "machine");
  for (let left = random.below(12); left > 0; left--) submit(scene);
  client.leader();
  cluster.crash(follower().peerId, "machine");
  client.tryWrite(submission(random).body, random.pick([0, 50, 300]));
  fleet.powerOff(fleet.firstSite);
  fleet.firstSite.isLost = false;
  const lengths = new Set(cluster.observer.members.map(({ disk }) => disk.durable.lastIndex));
  if (lengths.size === 3) cluster.observer.coverage.unevenLogs += 1;
}

function startThisVersion(scene: Scene, nemesis: Nemesis): void {
  const { fleet, client, random, worker, old } = scene;
  const { cluster } = fleet;
  const { coverage } = cluster.observer;
  const last = random.pick(fleet.servers);
  const others = fleet.servers.filter((node) => node !== last);
  const runsOldFirst = random.chance(0.3);
  if (runsOldFirst) fleet.start(last);
  fleet.installedLevel = FEATURE_LEVEL;
  for (const node of random.chance(0.5) ? [...others, worker] : others) upgrade(scene, node);
  if (runsOldFirst) mustStayClosed(scene, last);
  const neverReturns = random.chance(0.5);
  if (neverReturns) cluster.retire(last.peerId);
  else upgrade(scene, last);

  const { crashes } = coverage;
  const hasRisen = () => coverage.levelRises > 0;
  nemesis.start();
  for (let left = random.below(4); left > 0 && !hasRisen(); left--) {
    client.becomesTrue(random.between(0, 2_500), hasRisen);
    const { peerId } = random.pick(others);
    cluster.crash(peerId, random.pick(["process", "machine"] as const));
    cluster.start(peerId);
  }
  client.becomesTrue(3_000, hasRisen);
  coverage.crashesBeforeRise += coverage.crashes - crashes;
  nemesis.stop();
  client.await("an absent node keeps no cluster closed", () =>
    client.view().featureLevel >= OLDEST_LEVEL ? "" : "the level has not risen",
  );
  if (old.size > 0) coverage.forcedRises += 1;
}

/** An older server would stop at a forced raise, so the leader waits while one responds. */
function mustStayClosed({ fleet, client }: Scene, { peerId, nodeId }: SiteNode): void {
  client.leader();
  client.wait(CLOSED_MILLIS);
  const { levelRises } = fleet.cluster.observer.coverage;
  must(levelRises === 0, "a running old server is awaited", () => `${nodeId} was left behind`);
  fleet.cluster.crash(peerId, "process");
}

function upgrade({ fleet, old }: Scene, node: SiteNode): void {
  node.worker?.crash();
  old.delete(node.nodeId);
  fleet.start(node);
}

/** The level stays until each old node has been upgraded or removed. */
function settleOldNodes(scene: Scene): void {
  const { fleet, client, worker, old } = scene;
  for (const nodeId of [...old]) {
    const { featureLevel } = client.view();
    must(featureLevel === OLDEST_LEVEL, "an old node holds the level", () => `${featureLevel}`);
    if (nodeId === worker.nodeId) upgrade(scene, worker);
    else client.write({ kind: "leave-node", nodeId, deadlineMillis: 200 });
  }
  client.await("liveness", () => {
    const hasRisen = fleet.servers
      .map(({ peerId }) => fleet.cluster.driver(peerId))
      .every((node) => node?.isStarted && node.replica.view.featureLevel === FEATURE_LEVEL);
    return hasRisen ? "" : "no last rise";
  });
}

/** With such a snapshot, a server needs neither the frozen machine nor the forced raise again. */
function awaitSnapshots({ fleet, client, old }: Scene, riseIndex: number): void {
  client.await("a snapshot follows the rise", () => {
    const without = fleet.cluster.observer.members.find(
      ({ nodeId, disk }) => !old.has(nodeId) && disk.durable.snapshotIndex < riseIndex,
    );
    return without === undefined ? "" : `${without.nodeId} has none`;
  });
}

function awaitJobs({ client, acknowledged }: Scene): void {
  client.await("every acknowledged job completes", () => {
    const { jobs } = client.view();
    const open = acknowledged.find((id) => jobs.get(id)?.state !== "completed");
    return open === undefined ? "" : `${open} is ${jobs.get(open)?.state ?? "lost"}`;
  });
}

function submit({ client, random, acknowledged }: Scene): JobId {
  const { jobId, body } = submission(random);
  client.write(body);
  acknowledged.push(jobId);
  return jobId;
}

function submission(random: SimRandom) {
  const jobId = mintJobId((n) => random.below(n));
  const command = scriptCommand({ runMillis: 5, exitCode: 0, exitsOnTerm: true });
  const spec = encodeSpec(specWith({ driver: "plain", command }));
  return { jobId, body: { kind: "submit-jobs", jobs: [{ jobId, spec }] } as const };
}
