import type { JobId } from "../../../engine/model/ids.ts";
import { must } from "../checker.ts";
import { NODE_SIZE } from "../checkers/jobs/tasks-fit-their-node.ts";
import type { Fleet } from "../machines/fleet.ts";
import type { FleetClient } from "../machines/fleet-client.ts";
import type { Site, SiteNode } from "../machines/site.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { HereJob, HereJobs } from "./here-jobs.ts";

export type Scene = {
  readonly fleet: Fleet;
  readonly client: FleetClient;
  readonly random: SimRandom;
  readonly jobs: HereJobs;
  readonly sites: readonly Site[];
  readonly personal: SiteNode;
  readonly common: SiteNode;
};

/** Shorter and longer than the lease, and than the time after which a node is lost. */
const ABSENCES_MILLIS = [300, 1_800, 2_800, 3_300, 5_000, 5_000, 7_000];
/** Longer than the leader waits for the confirmation of a cancellation. */
const UNCONFIRMED_MILLIS = 16_000;
const KEY = { key: "ledger", overlap: "queue" } as const;
const SHORT = { runMillis: 100, exitCode: 0, exitsOnTerm: true };
const ENDLESS = { runMillis: 86_400_000, exitCode: 0, exitsOnTerm: false };

/** A machine leaves around the start or the end of some jobs, and returns. */
export function leaveAndReturn(scene: Scene): void {
  const { fleet, client, random, jobs, sites } = scene;
  const site = random.pick([...sites, scene.personal.site, scene.common.site]);
  const submitted = jobs.submitAll(Array.from({ length: 4 }, () => randomJob(scene, site)));
  client.wait(random.pick([0, 30, 300, 1_000]));
  leave(scene, site);
  client.wait(random.pick(ABSENCES_MILLIS));
  if (random.chance(0.3)) jobs.cancel(random.pick(submitted));
  fleet.restoreAll();
  client.wait(random.pick([0, 500, 2_000]));
}

/** A task ends while its node is lost. Another job waits for its key. */
export function finishWhileAway(scene: Scene): void {
  const { fleet, client, random, jobs } = scene;
  const { site } = random.pick([scene.personal, scene.common]);
  const script = { ...SHORT, runMillis: 4_200, exitCode: random.pick([0, 3]) };
  const concurrency = { ...KEY, key: `${random.below(1_000)}` };
  const jobId = jobs.submit({ machine: site.name, concurrency, script });
  jobs.submit({ machine: random.pick([site.name, "a"]), concurrency, script: SHORT });
  client.becomesTrue(2_000, () => jobs.stateOf(jobId) === "running");
  fleet.disconnect(site);
  client.wait(5_000);
  fleet.restoreAll();
}

/** Short jobs with and without a second machine are assigned ahead, and share their slots. */
export function leaveWithQueue(scene: Scene): void {
  const { fleet, client, random, jobs } = scene;
  const { site } = random.pick([scene.personal, scene.common]);
  const machines = [site.name, site.name, `${site.name},${fleet.firstSite.name}`];
  jobs.submitAll(
    Array.from({ length: 40 }, () => ({ machine: random.pick(machines), script: SHORT })),
  );
  client.wait(random.between(300, 900));
  fleet.disconnect(site);
  client.wait(random.pick(ABSENCES_MILLIS));
  fleet.restoreAll();
}

/** The next job with the key must not meet the cancelled one, which takes long to stop. */
export function cancelWhileAway(scene: Scene): void {
  const { fleet, client, random, jobs, personal, common } = scene;
  const node = random.pick([personal, common]);
  const machine = node.site.name;
  const concurrency = random.pick([KEY, KEY, null]);
  const cancelled = startEndless(scene, { machine, concurrency });
  fleet.disconnect(node.site);
  jobs.giveUp(cancelled);
  client.write({ kind: "cancel-job", jobId: cancelled });
  jobs.submit({ machine: random.pick([machine, machine, "a"]), concurrency, script: SHORT });
  client.wait(UNCONFIRMED_MILLIS);
  const mustWait = node === common && concurrency !== null;
  if (!mustWait) {
    jobs.awaitState(cancelled, "cancelled");
    fleet.cluster.observer.coverage.unconfirmedCancels += 1;
  }
  fleet.restoreAll();
  if (random.chance(0.6)) {
    client.wait(random.between(0, 900));
    restartLeader(scene);
  }
}

/** Jobs that have another machine, or that ask for the lease, do not wait for the return. */
export function takeOver(scene: Scene): void {
  const { fleet, client, random, jobs } = scene;
  const { site } = random.pick([scene.personal, scene.common]);
  const failing = startEndless(scene, { machine: site.name, onLost: "fail" });
  const leased = startEndless(scene, { machine: site.name, lostAfterMillis: 2_000 });
  const listing = startEndless(scene, { machine: `${site.name},a` });
  fleet.disconnect(site);
  jobs.awaitState(failing, "failed");
  jobs.awaitState(leased, "pending");
  client.await("another machine takes over", () => {
    const { state, run } = client.view().jobs.get(listing) ?? {};
    return state === "running" && run?.nodeId?.startsWith("n") ? "" : `${listing} is ${state}`;
  });
  fleet.cluster.observer.coverage.takeOvers += 1;
  for (const jobId of [leased, listing]) client.write({ kind: "cancel-job", jobId });
  fleet.restoreAll();
}

/** The job fails, because its task may still run, and the next one gets its key. */
export function removeWhileAway(scene: Scene): void {
  const { fleet, client, random, jobs } = scene;
  const { site, nodeId, worker } = random.pick([scene.personal, scene.common]);
  const removed = startEndless(scene, { machine: site.name, concurrency: KEY });
  const next = jobs.submit({ machine: "a", concurrency: KEY, script: SHORT });
  fleet.disconnect(site);
  client.wait(random.pick(ABSENCES_MILLIS));
  must(jobs.stateOf(next) === "pending", "it keeps its key", () => `${next} has begun`);
  jobs.giveUp(removed);
  client.write({ kind: "leave-node", nodeId, deadlineMillis: 100 });
  jobs.awaitState(removed, "failed");
  jobs.awaitState(next, "completed");
  worker?.retire();
}

/** Jobs with `oversubscribe` neither wait for a full machine nor fill it, also under a new leader. */
export function oversubscribe(scene: Scene): void {
  const { client, jobs, personal } = scene;
  const job = { machine: personal.site.name, killGraceMillis: 50, script: ENDLESS };
  const submit = (count: number, oversubscribe: boolean) =>
    jobs.submitAll(Array.from({ length: count }, () => ({ ...job, oversubscribe })));
  const early = submit(NODE_SIZE.slots + 1, true);
  const ordinary = submit(NODE_SIZE.slots, false);
  const late = submit(2, true);
  restartLeader(scene);
  const all = [...early, ...ordinary, ...late];
  for (const jobId of all) jobs.awaitState(jobId, "running");
  for (const jobId of all) {
    jobs.giveUp(jobId);
    client.write({ kind: "cancel-job", jobId });
  }
}

export function restartLeader({ fleet, client }: Scene): void {
  const { leader } = client.leader().replica.status();
  fleet.cluster.crash(leader, "process");
  fleet.cluster.start(leader);
}

function randomJob({ random, sites }: Scene, site: Site): HereJob {
  const other = random.pick(sites.filter((one) => one !== site));
  return {
    machine: random.pick([site.name, site.name, site.name, other.name]),
    concurrency: random.pick([null, null, KEY]),
    killGraceMillis: random.pick([50, 1_000]),
    script: {
      runMillis: random.pick([20, 600, 2_000, 4_200, 4_200, 6_000]),
      exitCode: random.pick([0, 0, 3]),
      exitsOnTerm: random.chance(0.5),
    },
    ...random.pick<Partial<HereJob>>([
      {},
      {},
      {},
      {},
      {},
      { machine: `${site.name},${other.name}` },
      { onLost: "fail" },
      { lostAfterMillis: 2_000 },
    ]),
  };
}

function leave({ fleet, random }: Scene, site: Site): void {
  const how = random.pick(["gap", "gap", "gap", "power", "agent", "host"] as const);
  if (how === "power") fleet.powerOff(site);
  if (how === "gap" || random.chance(0.5)) fleet.disconnect(site);
  for (const { worker, peerId, machine } of fleet.nodesOn(site)) {
    if (how === "host") machine.host.crash();
    if (how !== "agent") continue;
    if (worker === null) fleet.cluster.crash(peerId, "process");
    else worker.crash();
  }
}

/** Lost messages alone can end a lease, which fails a job with `on_lost: fail`. */
function startEndless(scene: Scene, job: Omit<HereJob, "script">): JobId {
  const { jobs, client } = scene;
  const jobId = jobs.submit({ ...job, killGraceMillis: 1_000, script: ENDLESS });
  const hasLostLease = (): boolean =>
    job.onLost === "fail" && client.view().attemptsOf(jobId)[0]?.end === "lease-lost";
  client.await("jobs make progress", () => {
    const state = jobs.stateOf(jobId);
    return state === "running" || hasLostLease() ? "" : `${jobId} is ${state}, not running`;
  });
  return hasLostLease() ? startEndless(scene, job) : jobId;
}
