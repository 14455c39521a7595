import { rejectFormer } from "../../../engine/api/pipeline/caller.ts";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { NODE_HEALTH } from "../../../engine/state/events/node-health.ts";
import { mayBeExempt } from "../../../engine/state/nodes/lease-exemption.ts";
import { USAGE } from "../../../engine/state/quotas/usage.ts";
import { restoreState } from "../../../engine/state/snapshot/restore-state.ts";
import { personalJoinCommands } from "../../../engine/state/testing/personal-worker.ts";
import { joinCommands } from "../../../engine/state/testing/temporary-worker.ts";
import { nodeInfo, TestCluster } from "../../../engine/state/testing/test-cluster.ts";
import { rpcAddressOf, storeIdOf } from "../bootstrap.ts";
import { must } from "../checker.ts";
import { Fleet } from "../machines/fleet.ts";
import { FleetClient } from "../machines/fleet-client.ts";
import { type NodeProfile, nodeProfile } from "../node/node-profile.ts";
import { workerIds } from "../node/sim-worker.ts";
import type { CreateWorld } from "../run.ts";
import { SimRandom } from "../world/sim-random.ts";
import { LyingWorker } from "./lying-worker.ts";
import {
  changeLeader,
  claimForeignData,
  claimOldLevel,
  lagBehindCluster,
  offerForeignJob,
  type Personal,
  removeAndReturn,
  runJobs,
  type Scene,
  sleep,
} from "./scenes.ts";
import { BYSTANDER, OWNERS, Work } from "./work.ts";

const STEPS = [
  runJobs,
  offerForeignJob,
  claimForeignData,
  sleep,
  claimOldLevel,
  lagBehindCluster,
  changeLeader,
];
const STEP_COUNT = 6;

/** The worlds of the `personal` layer: two users' workers lie, while a third user works. */
export const createPersonalWorld: CreateWorld = (seed, trace) => {
  const fleet = new Fleet(seed, trace, personalProfile(new SimRandom(seed, "profile")));
  const { time, observer } = fleet.cluster;
  const random = new SimRandom(seed, "users");
  const scene = { fleet, client: new FleetClient(fleet), work: new Work(fleet, random), random };
  return {
    observer,
    get now() {
      return time.now;
    },
    run() {
      fleet.restoreAll();
      const workers = OWNERS.map((owner, index) => join(scene, owner, index));
      for (const worker of workers) runJobs(scene, worker);
      for (let i = 0; i < STEP_COUNT; i++) {
        random.pick(STEPS)(scene, random.pick(workers));
        mustBeUnaffected(scene, workers);
      }
      removeAndReturn(scene, random.pick(workers));
      mustRejectAfterRestore(random, workers);
      return { seed, hash: observer.hash, millis: time.now, coverage: observer.coverage };
    },
  };
};

const personalProfile = (random: SimRandom): NodeProfile => ({
  ...nodeProfile(random),
  nodeCount: random.pick([1, 3]),
  featureLevel: FEATURE_LEVEL,
  tickMillis: 100,
  heartbeatTicks: 3,
  storeLimitsBytes: [2 ** 30],
  isAboutMachines: true,
  jobsKeptMillis: 3_600_000,
});

function join(scene: Scene, owner: string, index: number): Personal {
  const { fleet } = scene;
  const { nodeId } = workerIds(index);
  const client = new FleetClient(fleet, owner);
  for (const command of personalJoinCommands(storeIdOf(nodeId))) client.write(command);
  const liar = new LyingWorker({ ...scene, nodeId, owner });
  return { ...fleet.addWorker({ name: nodeId, bootCount: 0, isLost: false }, liar), owner, liar };
}

/** What an administrator sees must be as in a cluster without these workers. */
function mustBeUnaffected({ fleet, client }: Scene, workers: readonly Personal[]): void {
  const view = client.view();
  const check = (holds: boolean, what: string): void =>
    must(holds, "others are unaffected", () => what);
  check(
    fleet.servers.every(({ nodeId }) => mayBeExempt(view, nodeId)),
    "a server is not exempt",
  );
  check(
    client.leader().duties.losses({ down: new Set() }).machines.length === 0,
    "it counts as a machine",
  );
  for (const { nodeId } of workers) {
    const node = view.nodes.get(nodeId);
    check(node?.roles.join() === "worker", `${nodeId} has the roles ${node?.roles}`);
    check(node?.rpcAddress !== rpcAddressOf(nodeId), `${nodeId} has chosen an address to dial`);
    check(!view.records(NODE_HEALTH).has(nodeId), `${nodeId} has events or alerts`);
  }
  for (const { id, ...totals } of view.records(USAGE).values()) {
    check(
      Object.values(totals).every((total) => total < 2 ** 40),
      `the usage ${id} overflows`,
    );
  }
}

/** The backup is older than the workers, so their names are free or go to other nodes. */
function mustRejectAfterRestore(random: SimRandom, workers: readonly Personal[]): void {
  const { state: saved, now } = new TestCluster({ nodes: 1, featureLevel: FEATURE_LEVEL });
  const { clusterId, clusterName } = saved;
  const view = restoreState(saved, { clusterId, clusterName, at: now, members: [nodeInfo(1)] });
  const restored = new TestCluster({ state: view });
  for (const { nodeId, liar } of workers) {
    const commands = random.pick([
      [],
      personalJoinCommands(storeIdOf(nodeId)),
      joinCommands(storeIdOf(nodeId), { temporary: false, featureLevel: FEATURE_LEVEL }),
    ]);
    for (const command of commands) restored.change(command, { principal: BYSTANDER });
    const isRejected = rejectFormer(liar.certificate, "", { view, now }) !== null;
    must(isRejected, "a restored cluster rejects it", () => `${nodeId} is admitted`);
  }
}
