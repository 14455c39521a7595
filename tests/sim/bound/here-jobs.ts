import { type JobId, mintJobId, type NodeId } from "../../../engine/model/ids.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import type { Job } from "../../../engine/state/cluster-state.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { type Checker, must, type TaskEvent } from "../checker.ts";
import type { Fleet } from "../machines/fleet.ts";
import type { FleetClient } from "../machines/fleet-client.ts";
import { type Script, scriptCommand } from "../node/sim-task.ts";
import type { SimRandom } from "../world/sim-random.ts";

export type HereJob = Partial<JobSpec> & Pick<JobSpec, "machine"> & { readonly script: Script };

type Submitted = {
  readonly script: Script;
  /** By the manual, an absence of its machine must not affect it. */
  readonly mustContinue: boolean;
  /** A user has cancelled it, or has removed its machine. */
  isGivenUp: boolean;
  /** Its last task was not killed by the end of its machine or its task host. */
  hasRun: boolean;
};

const STARTS_ONCE = "a bound job starts once";
const CANCEL_MILLIS_MAX = 1_500;

/** Submits jobs with `here`, and checks those with one machine. It never reads which are bound. */
export class HereJobs implements Checker {
  readonly name = STARTS_ONCE;
  readonly #fleet: Fleet;
  readonly #client: FleetClient;
  readonly #random: SimRandom;
  /** The machine on which the leader stops the tasks of a silent node (ADR-0058), if any. */
  readonly #exemptMachine: string | null;
  readonly #jobs = new Map<JobId, Submitted>();
  readonly #lostNodes = new Set<NodeId>();

  constructor(
    { fleet, client, random }: { fleet: Fleet; client: FleetClient; random: SimRandom },
    exemptMachine: string | null,
  ) {
    this.#fleet = fleet;
    this.#client = client;
    this.#random = random;
    this.#exemptMachine = exemptMachine;
  }

  submit(job: HereJob): JobId {
    return this.submitAll([job])[0] as JobId;
  }

  submitAll(wanted: readonly HereJob[]): readonly JobId[] {
    const jobs = wanted.map(({ script, ...fields }) => {
      const jobId = mintJobId((n) => this.#random.below(n));
      const command = scriptCommand(script);
      const spec = specWith({
        here: "/home",
        driver: "plain",
        isOnLostExplicit: true,
        command,
        ...fields,
      });
      const isFenced = spec.onLost === "fail" || spec.lostAfterMillis > 0;
      const hasOneMachine = !spec.machine.includes(",") && spec.machine !== this.#exemptMachine;
      const mustContinue = hasOneMachine && !isFenced;
      this.#jobs.set(jobId, { script, mustContinue, isGivenUp: false, hasRun: false });
      return { jobId, spec: encodeSpec(spec) };
    });
    this.#client.write({ kind: "submit-jobs", jobs });
    return jobs.map(({ jobId }) => jobId);
  }

  /** The cancellation is lost if the cluster has no leader for a while. */
  cancel(jobId: JobId): void {
    this.giveUp(jobId);
    this.#client.tryWrite({ kind: "cancel-job", jobId }, CANCEL_MILLIS_MAX);
  }

  giveUp(jobId: JobId): void {
    const job = this.#jobs.get(jobId);
    if (job !== undefined) job.isGivenUp = true;
  }

  stateOf(jobId: JobId): string | undefined {
    return this.#client.view().jobs.get(jobId)?.state;
  }

  awaitState(jobId: JobId, wanted: string): void {
    this.#client.await("jobs make progress", () => {
      const state = this.stateOf(jobId);
      return state === wanted ? "" : `${jobId} is ${state}, not ${wanted}`;
    });
  }

  /** Waits for every job and task to end. A job that had to continue has its program's result. */
  awaitResults(): void {
    this.#client.await("jobs end", () => {
      const { jobs } = this.#client.view();
      const open = this.#jobs.keys().find((id) => !hasEnded(jobs.get(id)));
      const busy = this.#fleet.nodes.find(({ machine }) => machine.host.runningCount > 0);
      if (open !== undefined) return `${open} is ${jobs.get(open)?.state}`;
      return busy === undefined ? "" : `${busy.nodeId} still runs a task`;
    });
    for (const [jobId, { script, mustContinue, isGivenUp, hasRun }] of this.#jobs) {
      if (!mustContinue || isGivenUp || !hasRun) continue;
      const job = this.#client.view().jobs.get(jobId);
      const state = script.exitCode === 0 ? "completed" : "failed";
      const isReal = job?.state === state && job.run?.exitCode === script.exitCode;
      must(isReal, "the real result counts", () => `${jobId} is ${job?.state}: ${job?.reason}`);
    }
  }

  readonly onNodeChanged: NonNullable<Checker["onNodeChanged"]> = ({ id, liveness }) => {
    if (liveness === "lost") this.#lostNodes.add(id);
    else this.#lostNodes.delete(id);
  };

  readonly onTaskStarted = ({ jobId, attemptId }: TaskEvent): void => {
    const job = this.#jobs.get(jobId);
    const isRepeated = job?.mustContinue === true && job.hasRun;
    must(!isRepeated, STARTS_ONCE, () => `${attemptId} starts, although nothing has rebooted`);
  };

  readonly onTaskEnded = ({ jobId, nodeId }: TaskEvent): void => {
    const job = this.#jobs.get(jobId);
    const node = this.#fleet.nodes.find((one) => one.nodeId === nodeId);
    if (job === undefined || !node?.machine.host.isUp) return;
    job.hasRun = true;
    if (job.mustContinue && this.#lostNodes.has(nodeId))
      this.#fleet.cluster.observer.coverage.endedWhileLost += 1;
  };
}

const hasEnded = (job: Job | undefined): boolean =>
  job?.state === "completed" || job?.state === "failed" || job?.state === "cancelled";
