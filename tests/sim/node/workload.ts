import { type JobId, mintJobId, type UnixMillis } from "../../../engine/model/ids.ts";
import { SPEC_DEFAULTS } from "../../../engine/model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../../engine/model/job-spec.ts";
import { OVERLAPS } from "../../../engine/schedules/model/schedule.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { PropertyViolated } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import { EPOCH_MILLIS } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { startBackfill } from "./backfill-workload.ts";
import { growingJob } from "./memory-workload.ts";
import { contendingJobs, OUTLASTING_MILLIS, relatedJobs, type Submission } from "./related-jobs.ts";
import { RepeatedCommands } from "./repeated-commands.ts";
import { claimingSpecs, holdingSpec, SET_RESOURCES } from "./resource-workload.ts";
import { shortJobs } from "./short-jobs.ts";
import type { SimNode } from "./sim-node.ts";
import { scriptCommand } from "./sim-task.ts";
import { DOWNLOAD_MILLIS } from "./sim-task-host.ts";

export type JobMix = {
  readonly count: number;
  /** Of the early jobs, the share that runs for seconds. */
  readonly longShare: number;
  /** Of the long ones, the share that outlives any outage. */
  readonly veryLongShare: number;
  /** The share that ignores TERM. */
  readonly stubbornShare: number;
  readonly gracesMillis: readonly number[];
  readonly lostAftersMillis?: readonly number[];
  /** The share that comes as a flow, as an array, or with a key. */
  readonly relatedShare: number;
};

const SCHEDULE_NAME = "again";
const LONG_JOBS_UNTIL_MILLIS = 4_000;
const LATE_ORDERS_MILLIS = [3_000, 8_000];

/** Clients that submit, cancel and read at any node, and retry unanswered requests. */
export class Workload {
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #acked: JobId[] = [];
  readonly #commands: RepeatedCommands;
  #isStopped = false;
  #isScheduled = false;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom) {
    this.#cluster = cluster;
    this.#random = random;
    this.#commands = new RepeatedCommands(cluster, random);
  }

  /** Every job whose submission was acknowledged. */
  get acked(): readonly JobId[] {
    return this.#acked;
  }

  /** Submissions and cancels that were not answered yet. */
  get unanswered(): number {
    return this.#commands.unanswered;
  }

  start(options: { readonly jobs: JobMix; readonly withinMillis: number }): void {
    for (let i = 0; i < options.jobs.count; i++) {
      this.#cluster.time.after(this.#random.between(200, options.withinMillis), () =>
        this.#submit(options.jobs),
      );
    }
    if (options.jobs.relatedShare > 0 && options.jobs.veryLongShare > 0) {
      this.#cluster.time.after(200, () => {
        for (const submission of contendingJobs(this.#random)) this.submit(submission);
      });
    }
    this.#readLater();
  }

  stop(): void {
    this.#isStopped = true;
    if (!this.#isScheduled) return;
    this.#unschedule();
    // Its submission was retried while unanswered, so a duplicate may still arrive.
    for (const millis of LATE_ORDERS_MILLIS) {
      this.#cluster.time.after(millis, () => this.#unschedule());
    }
  }

  #unschedule(): void {
    const remove = { kind: "remove-schedule", name: SCHEDULE_NAME, mayChangeAny: true } as const;
    this.#commands.until(remove, () => {});
  }

  /** Something that starts by itself, again and again, until the end. */
  schedule(mix: JobMix): void {
    const random = this.#random;
    this.#isScheduled = true;
    const startsAt = EPOCH_MILLIS as UnixMillis;
    const everyMillis = random.pick([200, 500, 1_000]);
    const runMillis = random.chance(mix.veryLongShare / 2)
      ? OUTLASTING_MILLIS
      : random.pick([5, 50, 700]);
    const script = { runMillis, exitCode: 0, exitsOnTerm: true };
    const spec = { ...SPEC_DEFAULTS, name: "scheduled", image: "", env: {}, labels: {} };
    const command = scriptCommand(script);
    const onLost = random.pick(["rerun", "fail"] as const);
    const notify = [{ to: "command", when: "failure", secret: "" }] as const;
    const bytes = encodeSpec({
      ...spec,
      driver: "plain",
      isOnLostExplicit: true,
      command,
      onLost,
      notify,
      killGraceMillis: 50,
    });
    this.#commands.until(
      {
        kind: "put-schedule",
        name: SCHEDULE_NAME,
        alert: { noSuccessForMillis: 1_500, runningForMillis: 1_000 },
        paused: null,
        mayUseAll: true,
        nextAt: (startsAt + everyMillis) as UnixMillis,
        order: {
          when: { kind: "every", everyMillis },
          timezone: "UTC",
          startsAt,
          overlap: random.pick(OVERLAPS),
          catchUpMax: random.pick([0, 1, 5]),
          jitterMillis: random.pick([0, 100]),
          jobs: [{ name: "scheduled", spec: bytes, secrets: [] }],
        },
      },
      () => {},
    );
  }

  growMemory(): void {
    this.#cluster.time.after(this.#random.between(200, 4_000), () =>
      this.#untilAcked(growingJob(this.#random), () => {}),
    );
  }

  backfill(): void {
    const delayMillis = this.#random.between(200, 4_000);
    this.#cluster.time.after(delayMillis, () => startBackfill(this.#commands, this.#random));
  }

  setResources(): void {
    const { time } = this.#cluster;
    for (const body of SET_RESOURCES) time.after(100, () => this.#commands.until(body, () => {}));
  }

  contendForUnits(): void {
    const { time } = this.#cluster;
    time.after(200, () => this.#submitSpec(holdingSpec()));
    time.after(200, () => this.#submitSpec(holdingSpec(), 1));
    for (const spec of claimingSpecs(this.#random)) {
      time.after(this.#random.between(200, LONG_JOBS_UNTIL_MILLIS), () => this.#submitSpec(spec));
    }
  }

  /** Some of them need the resources of `setResources`. */
  shortJobs(jobsOf = shortJobs, untilMillis = 5_000): void {
    const submit = (): void => this.#submitRelated(jobsOf(this.#random));
    this.#cluster.time.after(this.#random.between(200, untilMillis), submit);
  }

  submit(submission: Submission): void {
    this.#untilAcked(submission, () => {});
  }

  cancel(jobId: JobId): void {
    this.#commands.until({ kind: "cancel-job", jobId }, (outcome, index) => {
      if (outcome.kind === "ok") this.#cluster.observer.acked(index, { kind: "cancelled", jobId });
    });
  }

  /** Some of the jobs are removed later, if they have finished and nothing needs them. */
  submitAndRemove(submission: Submission): void {
    this.#untilAcked(submission, () => {
      for (const jobId of submission.jobIds.filter(() => this.#random.chance(0.3))) {
        this.#cluster.time.after(this.#random.between(100, 2_000), () =>
          this.#commands.until({ kind: "remove-job", jobId }, () => {}),
        );
      }
    });
  }

  #submit(mix: JobMix): void {
    if (mix.relatedShare > 0 && this.#random.chance(mix.relatedShare))
      this.#submitRelated(relatedJobs(this.#random));
    else this.#submitOne(mix);
  }

  #submitOne(mix: JobMix): void {
    const mayBeLong = this.#cluster.time.now < LONG_JOBS_UNTIL_MILLIS;
    this.#submitSpec(randomSpec(this.#random, mayBeLong, mix));
  }

  #submitSpec(spec: JobSpec, cancelChance = 0.12): void {
    const jobId = mintJobId((n) => this.#random.below(n));
    const body = { kind: "submit-jobs", jobs: [{ jobId, spec: encodeSpec(spec) }] } as const;
    this.#untilAcked({ body, jobIds: [jobId] }, () => {
      if (this.#random.chance(cancelChance)) this.#cancelLater(jobId);
    });
  }

  #submitRelated(submission: Submission): void {
    this.#untilAcked(submission, () => {
      const { jobIds } = submission;
      if (this.#random.chance(0.5)) this.#hold(this.#random.pick(jobIds));
      if (this.#random.chance(0.2)) this.#cancelLater(this.#random.pick(jobIds));
    });
  }

  #untilAcked({ body, jobIds, first }: Submission, then: () => void): void {
    if (first !== undefined) {
      this.#commands.until(first, () => this.#untilAcked({ body, jobIds }, then));
      return;
    }
    this.#commands.until(body, (outcome, index) => {
      if (outcome.kind === "refused") {
        throw new PropertyViolated(
          "submissions",
          `${jobIds} is refused: ${outcome.rejection.kind}`,
        );
      }
      for (const jobId of jobIds) {
        this.#acked.push(jobId);
        this.#cluster.observer.acked(index, { kind: "submitted", jobId });
      }
      then();
    });
  }

  /** For a while, if it still waits. */
  #hold(jobId: JobId): void {
    const { observer, time } = this.#cluster;
    this.#commands.until({ kind: "hold-job", jobId }, (outcome, index) => {
      if (outcome.kind === "refused") return;
      observer.acked(index, { kind: "held", jobId });
      time.after(this.#random.between(50, 1_500), () => {
        observer.releasing(jobId);
        this.#commands.until({ kind: "release-job", jobId }, () => {});
      });
    });
  }

  #cancelLater(jobId: JobId): void {
    this.#cluster.time.after(this.#random.between(1, 1_000), () => this.cancel(jobId));
  }

  #readLater(): void {
    this.#cluster.time.after(this.#random.between(100, 400), () => {
      if (this.#isStopped) return;
      this.#read();
      this.#readLater();
    });
  }

  #read(): void {
    const { observer } = this.#cluster;
    const [ackedIndex, ackedJob] = [observer.ackedIndex, this.#acked.at(-1)];
    this.#cluster.within(this.#random.pick(this.#cluster.peers), (node) => {
      node.replica.readBarrier((read) => {
        if (!read.ok) return;
        observer.read(ackedIndex, read.value);
        if (ackedJob === undefined || isKnown(node.replica.view, ackedJob)) return;
        throw new PropertyViolated("fresh reads", `acked job ${ackedJob} is not seen`);
      });
    });
  }
}

/** Whether the job exists, or has finished and been deleted. */
export const isKnown = (view: ClusterView, jobId: JobId): boolean =>
  view.jobs.has(jobId) || view.expired(jobId) !== undefined;

/** Long jobs outlive the outage of their node; they come early, so that the run can end in time. */
function randomSpec(random: SimRandom, mayBeLong: boolean, mix: JobMix): JobSpec {
  const isLong = mayBeLong && random.chance(mix.longShare);
  const isVeryLong = isLong && random.chance(mix.veryLongShare);
  const longMillis = isVeryLong ? OUTLASTING_MILLIS : random.pick([1_200, 2_500, 4_000]);
  const runMillis = isLong ? longMillis : random.between(5, 400);
  const script = {
    runMillis: Math.floor(runMillis),
    exitCode: isLong || random.chance(0.8) ? 0 : 1,
    exitsOnTerm: !random.chance(mix.stubbornShare),
  };
  return {
    ...SPEC_DEFAULTS,
    name: "sim",
    command: scriptCommand(script),
    image: "",
    driver: "plain",
    env:
      mayBeLong && random.chance(0.15) ? { [DOWNLOAD_MILLIS]: random.pick(["500", "5000"]) } : {},
    labels: {},
    timeoutMillis: random.chance(0.05) ? 300 : 60_000,
    killGraceMillis: random.pick(mix.gracesMillis),
    retries: {
      count: random.below(3),
      backoffMillis: 50,
      maxBackoffMillis: 200,
      onExit: [],
      notOnExit: [],
    },
    onLost: random.pick(["rerun", "rerun", "rerun", "rerun", "rerun", "rerun", "fail", "wait"]),
    lostAfterMillis: mix.lostAftersMillis === undefined ? 0 : random.pick(mix.lostAftersMillis),
    once: random.chance(0.05),
    priority: random.below(101),
  };
}
