import { BLOB } from "../../../engine/state/blobs/blob.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import { misplacedVotes } from "./misplaced-votes.ts";
import type { Scene } from "./scene.ts";
import { type SiteNode, sitesOf } from "./site.ts";

/** Each holder reports twice in this time. */
const QUIET_MILLIS = 1_200;

/** Waits until the log stops growing, with votes, copies and exemptions where they belong. */
export function awaitRest(scene: Scene): void {
  const { fleet, client } = scene;
  const { time } = fleet.cluster;
  let [index, changedAtMillis] = [0, 0];
  client.await("votes and copies come to rest", () => {
    const view = client.view();
    if (view.appliedIndex !== index) [index, changedAtMillis] = [view.appliedIndex, time.now];
    if (time.now - changedAtMillis < QUIET_MILLIS) return "the log keeps growing";
    const unsettled = fleet.nodes.find((node) => !isSettled(node, view));
    if (unsettled !== undefined) return `${unsettled.nodeId} has not settled`;
    if (fleet.nodes.some(({ site }) => site.isLost)) return "";
    return wrongVotes(scene) || wrongCopies(scene, view) || wrongExemption(scene);
  });
}

function isSettled({ nodeId, site }: SiteNode, view: ClusterView): boolean {
  const node = view.nodes.get(nodeId);
  const liveness = site.isLost ? "lost" : "alive";
  return node?.registered === true && node.seat !== "leaving" && node.liveness === liveness;
}

function wrongVotes({ fleet, client, promoted }: Scene): string {
  const voters = client.voters();
  const servers = fleet.servers.map((node) => ({
    machine: node.site.name,
    votes: voters.includes(node),
    isPromoted: promoted.has(node.nodeId),
  }));
  return misplacedVotes(servers);
}

/** Uploads and kept files are on two machines, however full the stores are of other data. */
function wrongCopies({ fleet, probes }: Scene, view: ClusterView): string {
  if (sitesOf(fleet.servers).length < 2) return "";
  const kept = probes.readableFiles(view);
  for (const { id, content, holders } of view.records(BLOB).values()) {
    if (content !== "upload" && !kept.has(id)) continue;
    const sites = sitesOf(fleet.nodes.filter(({ nodeId }) => holders.includes(nodeId)));
    if (sites.length < 2) return `${id} (${content}) is only on ${holders}`;
  }
  return "";
}

function wrongExemption({ fleet }: Scene): string {
  const sites = sitesOf(fleet.servers);
  const wrong = fleet.nodes.find(
    ({ site, machine }) => machine.host.isExempt !== sites.every((other) => other === site),
  );
  if (wrong === undefined) return "";
  return `${wrong.nodeId} is ${wrong.machine.host.isExempt ? "" : "not "}exempt from the lease`;
}
