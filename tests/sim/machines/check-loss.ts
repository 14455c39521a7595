import type { JobId } from "../../../engine/model/ids.ts";
import { must } from "../checker.ts";
import { PORTABLE } from "./probes.ts";
import type { Scene } from "./scene.ts";
import { type Site, sitesOf } from "./site.ts";

/** Without a quorum, no schedule can be tried, so none is listed. */
type Loss = {
  readonly quorumLost: boolean;
  readonly schedules: readonly string[];
  readonly keptFiles: readonly string[];
};

/** After this, the leader assigns nothing more to a node that is silent. */
const SUSPECT_MILLIS = 1_200;

/**
 * Records nl's prediction, loses the machine, and requires that exactly the predicted things stop.
 * The machine stays lost. Returns whether the cluster still has a quorum.
 */
export function checkLoss(scene: Scene, site: Site, service: JobId): boolean {
  const { fleet, client, probes } = scene;
  const { coverage } = fleet.cluster.observer;
  const isPromised = isSurvivalPromised(scene);
  const hasService = probes.sitesRunning(service).includes(site);
  const predicted = predictedLoss(scene, site);
  const actual = actualLoss(scene, site);
  const report = (): string => `without ${site.name}: ${JSON.stringify({ predicted, actual })}`;
  must(Bun.deepEquals(predicted, actual), "the prediction is true", report);
  const survives =
    !actual.quorumLost && ![...actual.schedules, ...actual.keptFiles].includes(PORTABLE);
  must(survives || !isPromised, "any one of three machines may be lost", report);
  coverage[actual.quorumLost ? "fatalLosses" : "survivedLosses"] += 1;
  coverage.stoppedSchedules += actual.schedules.length;
  coverage.unreadableFiles += actual.keptFiles.length;
  if (actual.quorumLost) return false;
  probes.mustKnowEveryJob();
  if (hasService) {
    const hasMoved = () => probes.sitesRunning(service).some(({ isLost }) => !isLost);
    client.await("jobs fail over", () => (hasMoved() ? "" : `${service} waits for ${site.name}`));
    coverage.failovers += 1;
  }
  return true;
}

const isSurvivalPromised = ({ fleet, promoted }: Scene): boolean =>
  sitesOf(fleet.servers).length >= 3 &&
  fleet.nodes.every(({ nodeId, site }) => !site.isLost && !promoted.has(nodeId));

function predictedLoss({ fleet, client }: Scene, site: Site): Loss {
  const { machines, stopped } = client.leader().duties.losses({ down: new Set() });
  const names = fleet
    .nodesOn(site)
    .map(({ nodeId }) => nodeId)
    .sort()
    .join();
  const row = machines.find(({ nodes }) => nodes.toSorted().join() === names);
  must(row !== undefined, "the prediction is true", () => `no machine consists of ${names}`);
  const { quorumLost = false, schedules = [], keptFiles = [] } = row ?? {};
  const all = [...schedules, ...stopped.map(({ name }) => name)].sort();
  return { quorumLost, schedules: quorumLost ? [] : all, keptFiles };
}

function actualLoss({ fleet, client, probes, random }: Scene, site: Site): Loss {
  const view = client.view();
  const files = probes.readableFiles(view);
  if (random.chance(0.5)) fleet.powerOff(site);
  else fleet.disconnect(site);
  const keptFiles = files.isSubsetOf(probes.readableFiles(view)) ? [] : [PORTABLE];
  if (!probes.canWrite()) return { quorumLost: true, schedules: [], keptFiles };
  client.wait(SUSPECT_MILLIS);
  return { quorumLost: false, schedules: probes.stoppedSchedules().toSorted(), keptFiles };
}
