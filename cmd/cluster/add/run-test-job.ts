import type { Client, Job, Node } from "../../../engine/client/client.ts";
import { plainSpec } from "../../../engine/documents/jobs/plain-spec.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { TEST_JOB_NAME } from "../../../engine/model/jobs/test-job.ts";
import { driverKind } from "../../../engine/model/node/driver-capabilities.ts";
import { type NodeChange, settingFlags } from "../../../engine/model/node/node-change.ts";
import type { DriverStatus } from "../../../engine/platform/task-host.ts";
import { type NlFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";
import { newId } from "../../jobs/new-id.ts";

type TestJob = {
  /** Null if the cluster has rejected the job. */
  readonly jobId: JobId | null;
  readonly nodeId: string;
  readonly signal: AbortSignal;
  readonly isNew: boolean;
  readonly needsDriver: boolean;
  /** Queries the host. Empty if its task host does not respond, null if that cannot be known. */
  readonly readDrivers: () => Promise<readonly DriverStatus[] | null>;
};

const POLL_MILLIS = 250;
/** A node that runs other jobs for this long, and has no free slot for the test job, evidently works. */
const BUSY_MILLIS = 10_000;
/** The age up to which a follower passes on what the leader knows about a node. */
const REPORT_AGE_MILLIS = 1_500;
const PRIORITY_MAX = 100;
const LEADER_IS_LOW = "ran no job: the leader's disk is almost full";

/**
 * Submits a job that only this node can run. It goes before the jobs that already wait. Returns null
 * if the leader is low on disk, because the change that is tested may be the remedy for that.
 */
export async function submitTestJob(
  client: Client,
  nodeId: string,
  fields: Partial<JobSpec> = {},
): Promise<JobId | null> {
  const jobId = newId();
  const spec = {
    ...plainSpec(["true"]),
    name: TEST_JOB_NAME,
    priority: PRIORITY_MAX,
    require: [`node=${nodeId}`],
    ...fields,
  };
  const submitted = await client.submitJob({ jobId, spec });
  if (!submitted.ok && submitted.error.code === "low_disk") return null;
  orFail(submitted);
  return jobId;
}

/** Waits until the job has completed, or cannot run for a harmless reason. Returns which. */
export const awaitTestJob = (client: Client, test: TestJob): Promise<string> =>
  test.jobId === null ? awaitDriver(client, test) : awaitJob(client, test.jobId, test);

async function awaitJob(client: Client, jobId: JobId, test: TestJob): Promise<string> {
  const { nodeId, signal } = test;
  const startedAt = performance.now();
  for (;;) {
    // Read first, so that the job's reason is not older than the node's registration.
    const node = orFail(await client.listNodes()).nodes.find(({ id }) => id === nodeId);
    const { job, remedy: sentence, nodeChange } = orFail(await client.getJob(jobId));
    const remedy = flagHint(nodeChange, sentence);
    if (job?.state === "completed") return `ran job ${jobId}`;
    if (job === undefined || job.finishedAt > 0) {
      throw nlFailure("refused", describeJob(jobId, job), `see: nl inspect ${jobId}`);
    }
    const waitedMillis = performance.now() - startedAt;
    const isPending = job.state === "pending";
    const reason = isPending ? await excuse(client, { node, waitedMillis }, test) : null;
    if (reason !== null) return reason;
    await requireAbleNode({ job, node, remedy }, test);
    if (signal.aborted) throw timedOut(job, node, remedy);
    await Bun.sleep(POLL_MILLIS);
  }
}

async function awaitDriver(client: Client, test: TestJob): Promise<string> {
  const startedAt = performance.now();
  for (;;) {
    const node = orFail(await client.listNodes()).nodes.find(({ id }) => id === test.nodeId);
    const waitedMillis = performance.now() - startedAt;
    const reason = await excuse(client, { node, waitedMillis }, test);
    if (reason !== null) return reason;
    if (test.signal.aborted) {
      throw nlFailure("timed_out", "the node has no contact or no driver", "see: nl node ls");
    }
    await Bun.sleep(POLL_MILLIS);
  }
}

/** Throws if the job waits for something that no wait can change. */
async function requireAbleNode(
  { job, node, remedy }: { job: Job; node: Node | undefined; remedy: string | undefined },
  test: TestJob,
): Promise<void> {
  if (job.state !== "pending" || node === undefined || !isConnected(node)) return;
  if (test.needsDriver) await requireDriver(job, node, test);
  // An upgraded node may still be listed with its previous settings.
  if (test.isNew && remedy) throw nlFailure("refused", describeJob(job.id, job), remedy);
}

/** Only the host knows why its node has no driver. */
async function requireDriver(job: Job, node: Node, { readDrivers }: TestJob): Promise<void> {
  const fits = (name: string): boolean => driverFits(name, job.spec?.driver ?? "");
  if (node.drivers.some(fits)) return;
  const drivers = ((await readDrivers()) ?? []).filter(({ name }) => fits(name));
  if (drivers.length === 0 || drivers.some(({ usable }) => usable)) return;
  const causes = drivers.filter(({ name }) => driverKind(name) !== "plain");
  throw nlFailure(
    "refused",
    `the host has no sandbox: ${causes.map(({ name, detail }) => `${name}: ${detail}`).join("; ")}`,
    "fix one of these, add the host as root, or allow jobs without a sandbox: --allow plain (nl help confinement)",
  );
}

/** `choice` is the job's driver, which the cluster's defaults may have set. */
export function driverFits(name: string, choice: string): boolean {
  if (choice === "process") return name === "bubblewrap" || name === "unshare";
  return choice === name || (choice !== "docker" && choice !== "plain");
}

const flagHint = (change: NodeChange | undefined, sentence = ""): string =>
  change ? `${change.preface}repeat the command with ${settingFlags(change.settings)}` : sentence;

/** Where the job cannot start, the probe job that a task host runs for each driver replaces it. */
async function excuse(
  client: Client,
  { node, waitedMillis }: { node: Node | undefined; waitedMillis: number },
  { jobId, isNew, needsDriver, readDrivers }: TestJob,
): Promise<string | null> {
  if (node === undefined || !isConnected(node)) return null;
  // The last contact may have been with the previous agent.
  if (!isNew && node.lastHeardMillis + REPORT_AGE_MILLIS > waitedMillis) return null;
  if (node.slots === 0) return "ran no job: it is only a server";
  if (!needsDriver && node.drivers.length === 0 && hasNoDriver(await readDrivers())) {
    return "ran no job: it still has no driver";
  }
  const isPaused = orFail(await client.getStatus()).pause !== undefined;
  const harmless = jobId === null ? LEADER_IS_LOW : harmlessReason(node, waitedMillis);
  const reason = isPaused ? "ran no job: the cluster is paused" : harmless;
  if (reason === null) return null;
  const drivers = await readDrivers();
  const works = drivers?.some(({ name, usable }) => usable && node.drivers.includes(name));
  return (works ?? node.drivers.length > 0) ? reason : null;
}

const hasNoDriver = (drivers: readonly DriverStatus[] | null): boolean =>
  drivers === null || (drivers.length > 0 && !drivers.some(({ usable }) => usable));

function harmlessReason(node: Node, waitedMillis: number): string | null {
  if (node.eligibility !== "ready") return "ran no job: it is drained";
  if (node.lowDisk) return "ran no job: its disk is almost full";
  return node.running > 0 && waitedMillis > BUSY_MILLIS ? "runs other jobs" : null;
}

function timedOut(job: Job, node: Node | undefined, remedy = ""): NlFailure {
  if (node === undefined || !isConnected(node)) {
    const hint =
      "the host must reach the servers' gRPC ports, and they a new server's: nl help nodes";
    return nlFailure("timed_out", "the node has no contact with the cluster", hint);
  }
  const hint = remedy || "to wait longer: --timeout TIME";
  return nlFailure("timed_out", describeJob(job.id, job), hint);
}

/** A node reports its CPUs when it first registers. */
const isConnected = ({ liveness, cpuMillis }: Node): boolean =>
  liveness === "alive" && cpuMillis > 0;

function describeJob(id: string, job: Job | undefined): string {
  if (job === undefined) return `job ${id} was removed`;
  const reason = job.waitingFor || job.detail || job.reason;
  return `job ${id} is ${job.state}${reason ? `: ${reason}` : ""}`;
}
