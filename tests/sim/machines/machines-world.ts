import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import { must } from "../checker.ts";
import { Nemesis } from "../nemesis.ts";
import { type NodeProfile, nodeProfile } from "../node/node-profile.ts";
import type { CreateWorld, Limits } from "../run.ts";
import { SimRandom } from "../world/sim-random.ts";
import { awaitRest } from "./await-rest.ts";
import { checkLoss } from "./check-loss.ts";
import { Fleet } from "./fleet.ts";
import { FleetClient } from "./fleet-client.ts";
import {
  drainBriefly,
  joinServer,
  promoteServer,
  rebootSlowly,
  removeServer,
  shrinkToTwo,
  silenceVoter,
  upgradeWithOutage,
} from "./operator-steps.ts";
import { Probes } from "./probes.ts";
import type { Scene } from "./scene.ts";
import { type Site, sitesOf } from "./site.ts";

/** The worlds of the `machines` layer: a cluster grows under faults, and then loses each machine. */
export const createMachinesWorld: CreateWorld = (seed, trace, limits) => {
  const fleet = new Fleet(seed, trace, machinesProfile(new SimRandom(seed, "profile")));
  const { time, observer } = fleet.cluster;
  const client = new FleetClient(fleet);
  const probes = new Probes(fleet, client, new SimRandom(seed, "probes"));
  const random = new SimRandom(seed, "operator");
  const scene: Scene = { fleet, client, probes, random, promoted: new Set() };
  return {
    observer,
    get now() {
      return time.now;
    },
    run() {
      fleet.restoreAll();
      probes.addPortableSchedule();
      probes.stoppedSchedules();
      grow(scene, createNemesis(fleet, new SimRandom(seed, "nemesis"), limits));
      maintain(scene);
      loseEachMachine(scene);
      if (random.chance(0.5)) shrinkToTwo(scene);
      probes.mustKnowEveryJob();
      return { seed, hash: observer.hash, millis: time.now, coverage: observer.coverage };
    },
  };
};

function machinesProfile(random: SimRandom): NodeProfile {
  return {
    ...nodeProfile(random),
    nodeCount: random.pick([1, 3, 3]),
    featureLevel: random.chance(0.35) ? OLDEST_LEVEL : FEATURE_LEVEL,
    // A seed is mostly waiting, so heartbeats are most of its cost.
    tickMillis: 100,
    heartbeatTicks: 3,
    storeLimitsBytes: random.pick([[2 ** 30], [200_000], [200_000, 2 ** 30]]),
    isAboutMachines: true,
    jobsKeptMillis: 3_600_000,
  };
}

export const createNemesis = ({ cluster }: Fleet, random: SimRandom, limits: Limits): Nemesis =>
  new Nemesis({
    cluster,
    random,
    limits,
    menu: ["kill", "power", "die-mid-turn", "freeze", "isolate", "split", "one-way"],
    menuShare: 0.5,
    firstFaultMillis: [50, 1_500],
    pauseMillisMax: 3_000,
    longOutageChance: 0.1,
    longOutageMillis: [2_900, 4_800],
    canLose: () => false,
    act: () => {},
  });

function grow(scene: Scene, nemesis: Nemesis): void {
  const { fleet, client, probes, random } = scene;
  const newSite = (name: string): Site => ({ name, bootCount: 0, isLost: false });
  const added = [..."bcde"].slice(0, random.pick([0, 1, 1, 2, 2, 2, 2, 3, 4])).map(newSite);
  const sites = [fleet.firstSite, ...added];
  const optional = (chance: number, step: () => void) => (random.chance(chance) ? [step] : []);
  const steps = [
    ...added.map((site) => () => joinServer(scene, site)),
    ...optional(0.3, () => joinServer(scene, random.pick(sites))),
    ...optional(0.3, () => fleet.addWorker(newSite("w"))),
    ...optional(0.15, () => fleet.addWorker(random.pick(sites))),
    ...optional(0.4, () => removeServer(scene)),
    ...optional(0.3, () => drainBriefly(scene)),
    ...optional(0.15, () => promoteServer(scene)),
    ...optional(0.3, () => probes.fillStores()),
  ];
  const service = probes.startService();
  nemesis.start();
  while (steps.length > 0) {
    for (const step of steps.splice(random.below(steps.length), 1)) step();
    client.wait(random.between(0, 1_000));
  }
  nemesis.stop();
  probes.cancel(service);
  awaitRest(scene);
}

/** Some clusters stay at the level of the last release. */
function maintain(scene: Scene): void {
  const { fleet, probes, random } = scene;
  if (fleet.installedLevel < FEATURE_LEVEL && random.chance(0.8)) {
    upgradeWithOutage(scene);
    awaitRest(scene);
  }
  if (random.chance(0.4)) rebootSlowly(scene);
  if (random.chance(0.3)) silenceVoter(scene);
  if (random.chance(0.4)) probes.fillStores();
  if (random.chance(0.5)) probes.addScheduleOn(random.pick(fleet.nodes).site);
  const listed = sitesOf([random.pick(fleet.nodes), random.pick(fleet.nodes)]);
  probes.addListedSchedule(listed);
  awaitRest(scene);
}

function loseEachMachine(scene: Scene): void {
  const { fleet, client, probes, random } = scene;
  const sites = sitesOf(fleet.nodes);
  if (sites.length === 1) {
    const { machines, stopped } = client.leader().duties.losses({ down: new Set() });
    must(
      machines.length + stopped.length === 0,
      "the prediction is true",
      () => "one machine has a report",
    );
    return;
  }
  for (const site of sites) {
    const service = probes.startService();
    client.wait(300);
    if (checkLoss(scene, site, service) && random.chance(0.1)) {
      awaitRest(scene);
      checkLoss(scene, random.pick(sites.filter((other) => other !== site)), service);
    }
    fleet.restoreAll();
    probes.cancel(service);
    awaitRest(scene);
  }
}
