import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { personalJoinCommands } from "../../../engine/state/testing/personal-worker.ts";
import { storeIdOf } from "../bootstrap.ts";
import { Fleet } from "../machines/fleet.ts";
import { FleetClient } from "../machines/fleet-client.ts";
import { createNemesis } from "../machines/machines-world.ts";
import { joinServer } from "../machines/operator-steps.ts";
import { type Site, sitesOf } from "../machines/site.ts";
import { type NodeProfile, nodeProfile } from "../node/node-profile.ts";
import { FIRST_WORKER, type PersonalParts } from "../node/sim-worker.ts";
import type { CreateWorld, Limits } from "../run.ts";
import { SimRandom } from "../world/sim-random.ts";
import {
  cancelWhileAway,
  finishWhileAway,
  leaveAndReturn,
  leaveWithQueue,
  oversubscribe,
  removeWhileAway,
  type Scene,
  takeOver,
} from "./absences.ts";
import { HereJobs } from "./here-jobs.ts";

const ABSENCES = [leaveAndReturn, leaveAndReturn, leaveAndReturn, finishWhileAway, leaveWithQueue];
const ABSENCE_COUNT = 4;

const HONEST: PersonalParts = {
  connect: (call) => call,
  forgeRegistration: (node) => node,
  forgeBeat: (beat) => beat,
  onOrders: () => {},
};

/** The worlds of the `bound` layer: machines leave and return while they run jobs with `here`. */
export const createBoundWorld: CreateWorld = (seed, trace, limits) => {
  const fleet = new Fleet(seed, trace, boundProfile(new SimRandom(seed, "profile")));
  const { time, observer } = fleet.cluster;
  return {
    observer,
    get now() {
      return time.now;
    },
    run() {
      const scene = setUp(fleet, new SimRandom(seed, "users"));
      runAbsences(scene, new SimRandom(seed, "nemesis"), limits);
      if (limits.untilMillis === null) runLongAbsences(scene);
      return { seed, hash: observer.hash, millis: time.now, coverage: observer.coverage };
    },
  };
};

const boundProfile = (random: SimRandom): NodeProfile => ({
  ...nodeProfile(random),
  nodeCount: random.pick([1, 1, 3]),
  featureLevel: random.chance(0.35) ? OLDEST_LEVEL : FEATURE_LEVEL,
  tickMillis: 100,
  heartbeatTicks: 3,
  storeLimitsBytes: [2 ** 30],
  isAboutMachines: true,
  jobsKeptMillis: 3_600_000,
});

/** The servers are on one machine or on three. A personal and a common worker have their own. */
function setUp(fleet: Fleet, random: SimRandom): Scene {
  const client = new FleetClient(fleet);
  const newSite = (name: string): Site => ({ name, bootCount: 0, isLost: false });
  fleet.restoreAll();
  const isSpread = fleet.servers.length === 1 && random.chance(0.4);
  for (const name of isSpread ? "bc" : "") joinServer({ fleet, client }, newSite(name));
  client.await("liveness", () => (client.voters().length === fleet.servers.length ? "" : "votes"));
  for (const command of personalJoinCommands(storeIdOf(FIRST_WORKER))) client.write(command);
  const personal = fleet.addWorker(newSite("laptop"), HONEST);
  const common = fleet.addWorker(newSite("desk"));
  const jobs = new HereJobs({ fleet, client, random }, isSpread ? null : fleet.firstSite.name);
  fleet.cluster.observer.add(jobs);
  const scene = { fleet, client, random, jobs, personal, common, sites: sitesOf(fleet.nodes) };
  awaitCalm(scene);
  return scene;
}

function runAbsences(scene: Scene, nemesisRandom: SimRandom, limits: Limits): void {
  const { fleet, random } = scene;
  const nemesis = createNemesis(fleet, nemesisRandom, limits);
  const upgradeAt = random.below(ABSENCE_COUNT);
  const hasFaults = random.chance(0.4);
  if (hasFaults) nemesis.start();
  for (let i = 0; i < ABSENCE_COUNT; i++) {
    if (fleet.cluster.time.now >= (limits.untilMillis ?? Number.POSITIVE_INFINITY)) break;
    if (i === upgradeAt) upgrade(scene);
    random.pick(ABSENCES)(scene);
  }
  if (hasFaults) nemesis.stop();
  awaitCalm(scene);
}

/** These wait for the leader's decisions, so no other faults interfere. */
function runLongAbsences(scene: Scene): void {
  scene.random.pick([cancelWhileAway, cancelWhileAway, takeOver])(scene);
  awaitCalm(scene);
  oversubscribe(scene);
  awaitCalm(scene);
  removeWhileAway(scene);
  scene.jobs.awaitResults();
}

/** The level rises at some time afterwards, while jobs of the earlier level still run. */
function upgrade({ fleet }: Scene): void {
  if (fleet.installedLevel === FEATURE_LEVEL) return;
  fleet.installedLevel = FEATURE_LEVEL;
  for (const { peerId } of fleet.servers) {
    fleet.cluster.crash(peerId, "process");
    fleet.cluster.start(peerId);
  }
}

function awaitCalm({ fleet, client, jobs }: Scene): void {
  fleet.restoreAll();
  jobs.awaitResults();
  client.await("liveness", () => {
    const { nodes, featureLevel } = client.view();
    const absent = fleet.nodes.find(({ nodeId }) => {
      const node = nodes.get(nodeId);
      return !node?.registered || node.liveness === "lost";
    });
    if (absent !== undefined) return `${absent.nodeId} is absent`;
    return featureLevel === fleet.installedLevel ? "" : "the level has not risen";
  });
}
