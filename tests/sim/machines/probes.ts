import type { BlobId } from "../../../engine/model/blobs/blob-id.ts";
import {
  type JobId,
  mintJobId,
  parseAttemptId,
  type UnixMillis,
} from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { SCHEDULE, type ScheduleSpec } from "../../../engine/schedules/state/schedule.ts";
import { BLOB } from "../../../engine/state/blobs/blob.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { must } from "../checker.ts";
import { scriptCommand } from "../node/sim-task.ts";
import { dataSpec } from "../store/store-workload.ts";
import { EPOCH_MILLIS } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";
import type { Fleet } from "./fleet.ts";
import type { FleetClient } from "./fleet-client.ts";
import { SITE_LABEL, type Site } from "./site.ts";

/** The schedule that may run anywhere. It has an upload, and keeps the files of its runs. */
export const PORTABLE = "portable";

const LISTED = "listed";

const DAY_MILLIS = 86_400_000;
/** Several elections. */
const WRITE_MILLIS = 6_000;
/** Enough for a run that is first assigned to a lost node, and then waits for its retry. */
const RUN_MILLIS = 9_000;
const FILLING_JOBS = 8;

/** The user's work, by which the judge finds out what has stopped. */
export class Probes {
  /** The machine that each schedule requires, if any. */
  readonly schedules = new Map<string, Site | null>();
  readonly #fleet: Fleet;
  readonly #client: FleetClient;
  readonly #random: SimRandom;
  readonly #acknowledged = new Set<JobId>();
  readonly #keptJobs = new Set<JobId>();
  #listed: readonly Site[] = [];

  constructor(fleet: Fleet, client: FleetClient, random: SimRandom) {
    this.#fleet = fleet;
    this.#client = client;
    this.#random = random;
  }

  addPortableSchedule(): void {
    const recorded: BlobId[] = [];
    this.#fleet.store.upload((id) => recorded.push(id));
    this.#client.await("liveness", () => (recorded.length > 0 ? "" : "the upload has no record"));
    this.#putSchedule(PORTABLE, this.#spec(1_000, recorded[0]));
    this.schedules.set(PORTABLE, null);
  }

  addScheduleOn(site: Site): void {
    const require = [`${SITE_LABEL}=${site.name}`];
    this.#putSchedule(`on-${site.name}`, { ...this.#spec(0), require });
    this.schedules.set(`on-${site.name}`, site);
  }

  /** A schedule with `here` that names these machines. */
  addListedSchedule(sites: readonly Site[]): void {
    const machine = sites.map(({ name }) => name).join();
    this.#putSchedule(LISTED, { ...this.#spec(0), here: "/srv/etl", machine });
    this.schedules.set(LISTED, null);
    this.#listed = sites;
  }

  /** Jobs whose files nobody asked to keep. */
  fillStores(): void {
    for (let i = 0; i < FILLING_JOBS; i++)
      this.#submit(this.#spec(this.#random.pick([30_000, 90_000])));
  }

  /** A job that runs until it is cancelled. */
  startService(): JobId {
    const command = scriptCommand({ runMillis: DAY_MILLIS, exitCode: 0, exitsOnTerm: false });
    return this.#submit({ ...this.#spec(0), command });
  }

  /** The machines on which a task of this job is really running. */
  sitesRunning(jobId: JobId): readonly Site[] {
    const view = this.#client.view();
    const running = this.#fleet.nodes.filter(({ nodeId, machine }) =>
      view.liveAttempts(nodeId).some(({ id, jobId: other }) => {
        const status = other === jobId ? machine.host.task(id)?.status : undefined;
        return status?.phase === "running";
      }),
    );
    return running.map(({ site }) => site);
  }

  cancel(jobId: JobId): void {
    this.#client.write({ kind: "cancel-job", jobId });
  }

  canWrite(): boolean {
    return this.#client.tryWrite({ kind: "report-attempts", reports: [] }, WRITE_MILLIS) !== null;
  }

  /** Runs every schedule, and returns those that do not complete. */
  stoppedSchedules(): readonly string[] {
    const runs = [...this.schedules.keys()].map((name) => ({ name, jobId: this.#fire(name) }));
    const open = () =>
      runs.filter(({ jobId }) => this.#client.view().jobs.get(jobId)?.state !== "completed");
    this.#client.becomesTrue(RUN_MILLIS, () => open().length === 0);
    const stopped = open();
    for (const { jobId } of stopped) this.cancel(jobId);
    for (const { name, jobId } of runs) if (name === LISTED) this.#mustUseFirstMachine(jobId);
    return stopped.map(({ name }) => name);
  }

  #mustUseFirstMachine(jobId: JobId): void {
    const attempts = this.#client.view().attemptsOf(jobId);
    const nodeId = attempts.find(({ exitCode }) => exitCode === 0)?.nodeId;
    const actual = this.#fleet.nodes.find((node) => node.nodeId === nodeId)?.site;
    const first = this.#listed.find(({ isLost }) => !isLost);
    must(actual === first, "a job runs on its first machine that is up", () => {
      return `${jobId} ran on ${actual?.name} instead of ${first?.name}`;
    });
  }

  /** The kept files that a holder on a reachable machine has on its disk. */
  readableFiles(view: ClusterView): ReadonlySet<BlobId> {
    const reachable = this.#fleet.nodes.filter(({ site }) => !site.isLost);
    const readable = [...view.records(BLOB).values()].filter(
      ({ id, attemptId, holders }) =>
        attemptId !== "" &&
        this.#keptJobs.has(parseAttemptId(attemptId).jobId) &&
        reachable.some(
          ({ nodeId }) => holders.includes(nodeId) && this.#fleet.store.has(nodeId, id),
        ),
    );
    return new Set(readable.map(({ id }) => id));
  }

  mustKnowEveryJob(): void {
    const { jobs } = this.#client.view();
    for (const id of this.#acknowledged)
      must(jobs.has(id), "acked jobs are kept", () => `${id} is lost`);
  }

  #submit(spec: JobSpec): JobId {
    const jobId = mintJobId((n) => this.#random.below(n));
    this.#client.write({ kind: "submit-jobs", jobs: [{ jobId, spec: encodeSpec(spec) }] });
    this.#acknowledged.add(jobId);
    return jobId;
  }

  #fire(name: string): JobId {
    const jobId = mintJobId((n) => this.#random.below(n));
    const view = this.#client.view();
    this.#client.write({
      kind: "fire-schedule",
      name,
      revision: view.records(SCHEDULE).get(name)?.revision ?? view.appliedIndex,
      cause: "asked",
      instant: Math.floor(EPOCH_MILLIS + this.#fleet.cluster.time.now) as UnixMillis,
      nextAt: null,
      missedAt: null,
      flowId: jobId,
      jobIds: [jobId],
      mayChangeAny: true,
    });
    this.#acknowledged.add(jobId);
    if (name === PORTABLE) this.#keptJobs.add(jobId);
    return jobId;
  }

  /** It is never due, so that the data changes only when the judge runs it. */
  #putSchedule(name: string, spec: JobSpec): void {
    const order: ScheduleSpec = {
      when: { kind: "every", everyMillis: DAY_MILLIS },
      timezone: "UTC",
      startsAt: EPOCH_MILLIS as UnixMillis,
      overlap: "allow",
      catchUpMax: 0,
      jitterMillis: 0,
      keepRuns: 1_000,
      jobs: [{ name: "main", spec: encodeSpec(spec), secrets: [] }],
    };
    const nextAt = (EPOCH_MILLIS + DAY_MILLIS) as UnixMillis;
    this.#client.write({
      kind: "put-schedule",
      name,
      order,
      nextAt,
      paused: null,
      mayUseAll: true,
    });
  }

  #spec(filesBytes: number, upload: BlobId | null = null): JobSpec {
    const spec = dataSpec(this.#random, { filesBytes: [filesBytes], outputBytes: [0], upload });
    const artifacts = filesBytes > 0 ? spec.artifacts : [];
    return { ...spec, artifacts, onLost: "rerun", startTimeoutMillis: RUN_MILLIS };
  }
}
