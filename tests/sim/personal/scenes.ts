import type { BlobOrders } from "../../../engine/model/blobs/blob-sync.ts";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../../../engine/model/feature-level.ts";
import type { CommandBody } from "../../../engine/state/command.ts";
import { must } from "../checker.ts";
import type { Fleet } from "../machines/fleet.ts";
import type { FleetClient } from "../machines/fleet-client.ts";
import type { SiteNode } from "../machines/site.ts";
import { scriptCommand } from "../node/sim-task.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { LyingWorker } from "./lying-worker.ts";
import { BYSTANDER, HERE, USERS, type Work } from "./work.ts";

export type Scene = {
  readonly fleet: Fleet;
  readonly client: FleetClient;
  readonly work: Work;
  readonly random: SimRandom;
};

export type Personal = SiteNode & { readonly owner: string; readonly liar: LyingWorker };

const ENDLESS = scriptCommand({ runMillis: 86_400_000, exitCode: 0, exitsOnTerm: true });

export function runJobs({ fleet, work }: Scene, { owner }: Personal): void {
  const jobs = [work.submit(owner, HERE), ...USERS.map((user) => work.submit(user))];
  for (const jobId of jobs) work.awaitCopies(jobId);
  fleet.cluster.observer.coverage.personalRuns += 1;
}

/** Only the worker's false labels suit this job, and a faulty leader assigns it there. */
export function offerForeignJob({ client, work }: Scene, { nodeId }: Personal): void {
  const jobId = work.submit(BYSTANDER, HERE);
  const assignment = { jobId, number: 1, nodeId, cause: "first" } as const;
  client.write({ kind: "assign-attempts", assignments: [assignment] });
  client.wait(500);
  const isWaiting = client.view().attemptsOf(jobId).length === 0;
  must(isWaiting, "only the owner's jobs with here arrive", () => `${jobId} was assigned`);
  client.write({ kind: "cancel-job", jobId });
}

export function claimForeignData({ fleet, client, work }: Scene, { nodeId, liar }: Personal): void {
  const [kept, deleted] = [work.submit(BYSTANDER), work.submit(BYSTANDER)];
  for (const jobId of [kept, deleted]) work.awaitCopies(jobId);
  const claimed = [kept].flatMap((jobId) => work.filesOf(jobId)?.id ?? []);
  const hidden = work.filesOf(deleted)?.id;
  const seenIndex = client.view().appliedIndex;
  client.write({ kind: "collect-jobs", jobIds: [deleted], rule: "room" });
  liar.claim(claimed, seenIndex, (orders: BlobOrders) => {
    fleet.cluster.observer.coverage.falseClaims += 1;
    const isClean = orders.copies.length === 0 && !orders.deleted.some((id) => id === hidden);
    must(isClean, "no data of other users arrives", () => `${nodeId} learns of ${hidden}`);
  });
  client.wait(1_000);
  const isHolder = work.filesOf(kept)?.holders.includes(nodeId);
  must(!isHolder, "false claims do not count", () => `${nodeId} holds the files of ${kept}`);
  work.awaitCopies(kept);
}

export function sleep({ fleet, client, work, random }: Scene, personal: Personal): void {
  const { nodeId, site, owner } = personal;
  if (random.chance(0.5)) fleet.powerOff(site);
  else fleet.disconnect(site);
  client.await("silence is noticed", () =>
    client.view().nodes.get(nodeId)?.liveness === "lost" ? "" : `${nodeId} is not lost`,
  );
  const waiting = work.submit(owner, HERE);
  work.awaitCopies(work.submit(BYSTANDER));
  client.wait(random.pick([1_000, 15_000]));
  fleet.restoreAll();
  work.awaitCopies(waiting);
}

/** Its registration is rejected. It stays a member, and gets its jobs once it is upgraded. */
export function claimOldLevel(scene: Scene, personal: Personal): void {
  const { client, work } = scene;
  restartAt(personal, OLDEST_LEVEL - 1);
  const jobId = work.submit(personal.owner, HERE);
  client.wait(500);
  const isUnstarted = ["pending", "assigned"].includes(work.stateOf(jobId) ?? "");
  must(isUnstarted, "old workers get no new jobs", () => `${jobId} began`);
  restartAt(personal, FEATURE_LEVEL);
  work.awaitCopies(jobId);
}

/** Its registration is accepted, but a job with a newer field waits until it is upgraded. */
export function lagBehindCluster({ client, work }: Scene, personal: Personal): void {
  const { nodeId, owner } = personal;
  restartAt(personal, OLDEST_LEVEL);
  client.await("older workers register", () => {
    const level = client.view().nodes.get(nodeId)?.featureLevel;
    return level === OLDEST_LEVEL ? "" : `${nodeId} is at level ${level}`;
  });
  const jobId = work.submit(owner, { ...HERE, mayLackArtifacts: true });
  client.wait(500);
  const state = work.stateOf(jobId);
  must(state === "pending", "workers get no jobs above their level", () => `${jobId} is ${state}`);
  restartAt(personal, FEATURE_LEVEL);
  work.awaitCopies(jobId);
}

function restartAt({ worker, liar }: Personal, level: number): void {
  liar.featureLevel = level;
  worker?.crash();
  worker?.start();
}

export function changeLeader({ fleet, client }: Scene): void {
  const leader = client.leader().replica.status().leader;
  fleet.cluster.crash(leader, "process");
  client.wait(500);
  fleet.cluster.start(leader);
  // Its state is complete once it has committed an entry.
  client.write({ kind: "report-attempts", reports: [] });
}

/** The worker is removed in one of the possible ways, and then starts again. */
export function removeAndReturn({ client, work, random }: Scene, personal: Personal): void {
  const { nodeId, owner, worker, liar } = personal;
  const name = owner.replace("user/", "");
  const removal = random.pick<CommandBody>([
    { kind: "leave-node", nodeId, deadlineMillis: 100 },
    { kind: "set-user", name, role: "", disabled: true },
    { kind: "set-user", name, role: "viewer", disabled: null },
    { kind: "remove-user", name },
  ]);
  if (removal.kind === "leave-node") {
    work.awaitState(work.submit(owner, { ...HERE, command: ENDLESS }), "running");
    liar.ignoresStops = true;
  }
  client.write(removal);
  const hasLeft = () => !client.view().nodes.has(nodeId);
  must(client.becomesTrue(120_000, hasLeft), "it can be removed", () => `after ${removal.kind}`);
  worker?.crash();
  worker?.start();
  work.awaitCopies(work.submit(BYSTANDER));
  must(hasLeft(), "a removed worker stays out", () => `${nodeId} is back`);
}
