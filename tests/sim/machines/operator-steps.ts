import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import type { NodeId, UnixMillis } from "../../../engine/model/ids.ts";
import { LEVEL_HOLD_USER } from "../../../engine/model/users/rolling-users.ts";
import { httpAddressOf, storeIdOf } from "../bootstrap.ts";
import { must } from "../checker.ts";
import { awaitRest } from "./await-rest.ts";
import type { Scene } from "./scene.ts";
import { type Site, type SiteNode, siteAddress, sitesOf } from "./site.ts";

const HOLD = { credentialId: "token/hold", expiresAt: 8e15 as UnixMillis };

export function joinServer({ fleet, client }: Pick<Scene, "fleet" | "client">, site: Site): void {
  const { members, coverage } = fleet.cluster.observer;
  const nodeId = `n${members.length + 1}` as NodeId;
  const token = { tokenId: nodeId, secretHash: "hash" };
  const lifetimeMillis = 3_600_000;
  client.write({ kind: "create-join-token", ...token, role: "server", lifetimeMillis, uses: 1 });
  const node = {
    name: "",
    storeId: storeIdOf(nodeId),
    rpcAddress: siteAddress(site, members.length + 1),
    httpAddress: httpAddressOf(nodeId),
    seat: "voter",
    featureLevel: fleet.installedLevel,
    version: "sim",
  } as const;
  const outcome = client.write({ kind: "redeem-join-token", ...token, node });
  must(outcome.kind === "ok", "joining", () => `${nodeId} is rejected`);
  coverage.joins += 1;
  fleet.addServer(site);
}

/** Call it once in a seed, so that a server remains. */
export function removeServer({ fleet, client, random }: Scene): void {
  if (fleet.servers.length < 2) return;
  const { nodeId } = random.pick(random.chance(0.7) ? client.voters() : fleet.servers);
  client.write({ kind: "leave-node", nodeId, deadlineMillis: 200 });
}

/** Removes the servers of one of three machines. Promotions are left to the tests of `planMembers`. */
export function shrinkToTwo(scene: Scene): void {
  const { fleet, client, random, promoted } = scene;
  const sites = sitesOf(fleet.servers);
  if (sites.length !== 3 || promoted.size > 0) return;
  const leaving = random.pick(sites);
  for (const { nodeId } of fleet.servers.filter(({ site }) => site === leaving))
    client.write({ kind: "leave-node", nodeId, deadlineMillis: 200 });
  awaitRest(scene);
  const voting = sitesOf(client.voters()).map(({ name }) => name);
  must(voting.length === 1, "one of two machines votes", () => `${voting} have votes`);
  fleet.cluster.observer.coverage.shrinksToTwo += 1;
}

export function drainBriefly({ fleet, client, random }: Scene): void {
  const { nodeId } = random.pick(fleet.servers);
  client.write({ kind: "drain-node", nodeId, deadlineMillis: 200, message: "" });
  client.wait(random.between(100, 1_500));
  client.write({ kind: "undrain-node", nodeId });
}

export function promoteServer({ fleet, client, random, promoted }: Scene): void {
  const { nodeId } = random.pick(fleet.servers);
  client.write({ kind: "set-seat", nodeId, seat: "voter", isPromoted: true });
  promoted.add(nodeId);
}

/** Upgrades as `nl cluster upgrade` does. Machines with a minority of the votes fail before its end. */
export function upgradeWithOutage(scene: Scene): void {
  const { fleet, client, probes, random } = scene;
  client.write({
    kind: "add-credential",
    ...HOLD,
    user: LEVEL_HOLD_USER,
    role: "viewer",
    note: "",
  });
  fleet.installedLevel = FEATURE_LEVEL;
  for (const { nodeId, peerId } of fleet.servers) {
    fleet.cluster.crash(peerId, "process");
    fleet.cluster.start(peerId);
    const level = () => client.view().nodes.get(nodeId)?.featureLevel;
    client.await("liveness", () => (level() === FEATURE_LEVEL ? "" : `${nodeId} is not upgraded`));
  }
  const voters = client.voters();
  for (const site of sitesOf(voters).toReversed()) {
    const remaining = voters.filter((node) => node.site !== site && !node.site.isLost);
    if (remaining.length * 2 > voters.length && random.chance(0.8)) fleet.powerOff(site);
  }
  if (voters.some(({ site }) => site.isLost)) fleet.cluster.observer.coverage.risesWithOutage += 1;
  // The leader may or may not have noticed the outage.
  client.wait(random.pick([0, 0, 2_000]));
  client.write({ kind: "revoke-credential", ...HOLD });
  client.await("liveness", () => (client.view().featureLevel === FEATURE_LEVEL ? "" : "no rise"));
  client.wait(1_000);
  must(probes.canWrite(), "a rise keeps the quorum", () => "writes fail after the level rose");
  fleet.restoreAll();
}

/** Its nodes register their new machine id one by one. */
export function rebootSlowly(scene: Scene): void {
  const { fleet, client, random } = scene;
  const votingSites = (): string =>
    sitesOf(client.voters())
      .map(({ name }) => name)
      .sort()
      .join();
  const before = votingSites();
  const { site } = random.pick(fleet.nodes);
  fleet.powerOff(site);
  site.isLost = false;
  for (const node of fleet.nodesOn(site)) {
    client.wait(random.between(0, 2_500));
    fleet.start(node);
  }
  awaitRest(scene);
  must(votingSites() === before, "a reboot moves no vote to another machine", () => {
    return `${before} had votes, and now ${votingSites()} have`;
  });
}

/** Only the agent stops, so the task host keeps the node from being lost. */
export function silenceVoter({ fleet, client, promoted }: Scene): void {
  const voters = client.voters();
  const neighbours = (voter: SiteNode): readonly SiteNode[] =>
    fleet.servers.filter((node) => node.site === voter.site && !voters.includes(node));
  const victim = voters.find((voter) => neighbours(voter).length > 0);
  if (victim === undefined || promoted.size > 0) return;
  fleet.cluster.crash(victim.peerId, "process");
  client.await("a standby replaces a silent voter", () => {
    const now = client.voters();
    const isReplaced = !now.includes(victim) && neighbours(victim).some((one) => now.includes(one));
    return isReplaced ? "" : `${victim.nodeId} keeps its vote`;
  });
  fleet.cluster.observer.coverage.replacedVoters += 1;
  fleet.start(victim);
}
