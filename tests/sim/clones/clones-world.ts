import { assert } from "../../../engine/lib/assert.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { mintJobId } from "../../../engine/model/ids.ts";
import { isJobFinished } from "../../../engine/state/jobs/attempts/attempt-lifecycle.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { must } from "../checker.ts";
import { Fleet } from "../machines/fleet.ts";
import { FleetClient } from "../machines/fleet-client.ts";
import { SITE_LABEL, type SiteNode } from "../machines/site.ts";
import { type NodeProfile, nodeProfile } from "../node/node-profile.ts";
import { scriptCommand } from "../node/sim-task.ts";
import type { CreateWorld } from "../run.ts";
import { SimRandom } from "../world/sim-random.ts";
import { ClonedWorker, HOST } from "./cloned-worker.ts";

type Scene = {
  readonly fleet: Fleet;
  readonly client: FleetClient;
  readonly random: SimRandom;
  readonly worker: ClonedWorker;
  /**
   * Bound tasks outlive the lease, and a copy of a machine that is cut off looks like its reboot.
   * So these seeds have a reliable network, and all other faults.
   */
  readonly hasBoundJobs: boolean;
  /** Copies that have not booted yet. */
  readonly snapshots: SiteNode[];
};

type Step = (scene: Scene, node: SiteNode) => void;

/** Around the times after which a node is suspect, its lease expires, and it is lost. */
const OUTAGES_MILLIS = [20, 200, 900, 1_100, 2_000, 3_100, 4_000];
const PAUSES_MILLIS = [0, 10, 100, 400, 1_200];
const STEP_COUNT = 8;

/** The worlds of the `clones` layer. The checkers of jobs find any attempt that runs twice. */
export const createClonesWorld: CreateWorld = (seed, trace) => {
  const random = new SimRandom(seed, "clones");
  const hasBoundJobs = random.chance(0.5);
  const fleet = new Fleet(seed, trace, clonesProfile(random, hasBoundJobs));
  const { time, observer } = fleet.cluster;
  return {
    observer,
    get now() {
      return time.now;
    },
    run() {
      fleet.restoreAll();
      const client = new FleetClient(fleet);
      const worker = new ClonedWorker(fleet, random.chance(0.6));
      const scene = { fleet, client, random, worker, hasBoundJobs, snapshots: [] };
      disturb(scene, [restartAgent, reboot, reboot, changeLeader]);
      bootNextToOriginal(scene, awaitOneMachine(scene));
      const copying = [takeSnapshot, bootCopy, bootCopyDuringOutage, bootCopyDuringOutage];
      disturb(scene, [...copying, restartAgent, reboot, reboot, changeLeader, upgrade, disconnect]);
      awaitOneMachine(scene);
      mustRepeatNothing(scene);
      return { seed, hash: observer.hash, millis: time.now, coverage: observer.coverage };
    },
  };
};

function clonesProfile(random: SimRandom, isReliable: boolean): NodeProfile {
  const profile = nodeProfile(random);
  return {
    ...profile,
    network: { ...profile.network, ...(isReliable && { dropChance: 0, spikeChance: 0 }) },
    nodeCount: random.pick([1, 3]),
    featureLevel: random.pick([OLDEST_LEVEL, FEATURE_LEVEL]),
    tickMillis: 100,
    heartbeatTicks: 3,
    storeLimitsBytes: [2 ** 30],
    isAboutMachines: true,
    jobsKeptMillis: 3_600_000,
  };
}

/** The faults overlap, and some strike just after an assignment. */
function disturb(scene: Scene, steps: readonly Step[]): void {
  const { client, random, worker } = scene;
  for (let i = 0; i < STEP_COUNT; i++) {
    if (random.chance(0.6)) submit(scene);
    client.wait(random.between(0, random.pick(PAUSES_MILLIS)));
    random.pick(steps)(scene, random.pick([...worker.machines]));
    client.wait(random.pick(PAUSES_MILLIS));
  }
  client.wait(Math.max(...OUTAGES_MILLIS));
}

function submit({ client, random, hasBoundJobs }: Scene): void {
  const runMillis = random.pick([5, 100, 1_000, 5_000]);
  const isBound = hasBoundJobs && random.chance(0.7);
  const spec = specWith({
    driver: "plain",
    isOnLostExplicit: true,
    command: scriptCommand({ runMillis, exitCode: 0, exitsOnTerm: random.chance(0.5) }),
    killGraceMillis: 200,
    ...(isBound ? { here: "/srv", machine: HOST } : { require: [`${SITE_LABEL}=${HOST}`] }),
  });
  const jobId = mintJobId((n) => random.below(n));
  client.write({ kind: "submit-jobs", jobs: [{ jobId, spec: encodeSpec(spec) }] });
}

function afterOutage({ fleet, random }: Scene, repair: () => void): void {
  fleet.cluster.time.after(random.pick(OUTAGES_MILLIS), repair);
}

function restartAgent(scene: Scene, node: SiteNode): void {
  if (scene.random.chance(0.5)) node.worker?.stop();
  else node.worker?.crash();
  afterOutage(scene, () => scene.worker.resume(node));
}

function reboot(scene: Scene, node: SiteNode): void {
  const { fleet, random, worker } = scene;
  if (random.chance(0.3)) node.worker?.stop();
  fleet.powerOff(node.site);
  fleet.cluster.observer.coverage.workerReboots += 1;
  afterOutage(scene, () => worker.resume(node));
}

function disconnect(scene: Scene, node: SiteNode): void {
  if (scene.hasBoundJobs) return;
  scene.fleet.disconnect(node.site);
  afterOutage(scene, () => scene.fleet.cluster.network.heal());
}

function changeLeader({ fleet, client }: Scene): void {
  const { leader } = client.leader().replica.status();
  fleet.cluster.crash(leader, "process");
  fleet.cluster.time.after(300, () => fleet.cluster.start(leader));
}

function upgrade({ fleet, client }: Scene): void {
  if (fleet.installedLevel === FEATURE_LEVEL) return;
  fleet.installedLevel = FEATURE_LEVEL;
  for (const { peerId } of fleet.servers) {
    fleet.cluster.crash(peerId, "process");
    fleet.cluster.start(peerId);
    client.wait(200);
  }
}

function takeSnapshot({ worker, snapshots }: Scene, node: SiteNode): void {
  snapshots.push(worker.snapshot(node));
}

function bootCopy({ worker, snapshots }: Scene, node: SiteNode): void {
  worker.boot(snapshots.pop() ?? worker.snapshot(node));
}

/** The snapshot lacks the attempt that the original starts just before its outage. */
function bootCopyDuringOutage(scene: Scene, node: SiteNode): void {
  const { fleet, client, random, worker } = scene;
  const copy = worker.snapshot(node);
  submit(scene);
  client.wait(random.between(0, 100));
  if (scene.hasBoundJobs || random.chance(0.5)) fleet.powerOff(node.site);
  else fleet.disconnect(node.site);
  worker.boot(copy);
  client.wait(random.between(500, 5_000));
  submit(scene);
  fleet.cluster.network.heal();
  worker.resume(node);
}

/** Without other faults, the copy is the one that stops, and the leader reports it. */
function bootNextToOriginal(scene: Scene, original: SiteNode): void {
  const { client, worker, hasBoundJobs } = scene;
  const hasCopy = () => client.leader().duties.contacts().get(worker.nodeId)?.hasCopy === true;
  must(!hasCopy(), "no false alarm", () => "the leader reports a copy, but there is none");
  submit(scene);
  bootCopy(scene, original);
  submit(scene);
  const remaining = awaitOneMachine(scene);
  if (!hasBoundJobs) return;
  must(remaining === original, "the original stays", () => "the copy has replaced it");
  must(hasCopy(), "a copy is reported", () => "the leader reports none");
}

function mustRepeatNothing({ client, worker }: Scene): void {
  for (const { id, jobId } of worker.interrupted) {
    const last = client.view().attemptsOf(jobId).at(-1);
    must(last?.id === id, "a job that a copy has started is not repeated", () => jobId);
  }
}

function awaitOneMachine({ client, worker }: Scene): SiteNode {
  client.await("one machine remains, and runs the jobs", () => {
    const view = client.view();
    if (worker.machines.size > 1) return `${worker.machines.size} machines are running`;
    if (worker.registered(view) === undefined) return "the machine is not registered";
    const job = view.jobs.values().find((one) => !isJobFinished(one));
    return job === undefined ? "" : `${job.id} is ${job.state}`;
  });
  const [remaining] = worker.machines;
  assert(remaining !== undefined, "a failed check throws");
  return remaining;
}
