import { type Index, type JobId, mintJobId, type UnixMillis } from "../../../engine/model/ids.ts";
import { SCHEDULE, type ScheduleSpec } from "../../../engine/schedules/state/schedule.ts";
import type { ClusterView, Job } from "../../../engine/state/cluster-state.ts";
import type { Fact } from "../../../engine/state/fact.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { specWith } from "../../../engine/state/testing/test-cluster.ts";
import { firingsOf } from "../../../engine/state/testing/test-schedule.ts";
import { must } from "../checker.ts";
import type { SimCluster } from "../cluster.ts";
import { RepeatedCommands } from "../node/repeated-commands.ts";
import type { SimNode } from "../node/sim-node.ts";
import { scriptCommand } from "../node/sim-task.ts";
import { EPOCH_MILLIS } from "../world/sim-process.ts";
import type { SimRandom } from "../world/sim-random.ts";

const NAME = "triggers start one run";
const EVERY_MILLIS = 700;
const DELIVERIES = 8;
const WEBHOOK = { verify: "bearer", secret: "hook" };

/** The schedule `etl`, whose runs may fail and are then rerun, `report`, which needs it, and `hook`, whose deliveries are repeated. */
export class TriggeredRuns {
  readonly #random: SimRandom;
  readonly #commands: RepeatedCommands;
  /** The job of each run, by schedule and time. */
  readonly #runs = new Map<string, JobId>();
  /** The times of `etl` that have succeeded. */
  readonly #succeeded = new Set<UnixMillis>();
  readonly #failed = new Set<JobId>();
  readonly #delivered = new Set<JobId>();
  #hookRevision = 0 as Index;
  readonly #time: SimCluster<SimNode>["time"];

  constructor(cluster: SimCluster<SimNode>, random: SimRandom) {
    this.#random = random;
    this.#time = cluster.time;
    this.#commands = new RepeatedCommands(cluster, random);
  }

  start(): void {
    const when = { kind: "every", everyMillis: EVERY_MILLIS } as const;
    const jobs = this.#jobs(this.#random.pick([0, 1]));
    this.#put("etl", { when, jobs, jitterMillis: 300 }, () =>
      this.#put("report", { needs: ["etl"] }, () => {}),
    );
    this.#put("hook", { webhook: WEBHOOK, overlap: "skip" }, () => {
      for (let i = 0; i < DELIVERIES; i++) {
        const [runId, millis] = [this.#mint(), this.#random.pick([0, 1_000, 2_000, 3_000])];
        for (const delay of [millis, millis + this.#random.between(0, 1_000)]) {
          this.#time.after(delay, () => this.#deliver(runId));
        }
      }
    });
  }

  /** `report` continues, so that its waiting runs are released. */
  stop(): void {
    const pause = {
      kind: "pause-schedule",
      name: "etl",
      paused: true,
      mayChangeAny: true,
    } as const;
    this.#commands.until(pause, ({ kind }) => kind === "refused" && this.stop());
  }

  /** Called for every node, so a fact can arrive several times, and with a later view. */
  onFacts(facts: readonly Fact[], view: ClusterView): void {
    const jobs = facts.flatMap((fact) =>
      fact.kind === "job-changed" ? (view.jobs.get(fact.jobId) ?? []) : [],
    );
    const revision = view.records(SCHEDULE).get("hook")?.revision ?? this.#hookRevision;
    if (revision > this.#hookRevision) this.#hookRevision = revision;
    for (const job of jobs) this.#noteResult(job);
    for (const job of jobs) this.#checkStart(job, view);
    const live = [...view.scheduledJobs({ id: "hook" }).unfinished].filter(
      (id) => view.jobs.get(id)?.reason !== "blocked",
    );
    must(live.length <= 1, NAME, () => `the deliveries ${live.join(" and ")} overlap`);
  }

  /** Empty when every time of `etl` that `report` has seen has its run. */
  unmetCondition(view: ClusterView): string {
    if (this.#commands.unanswered > 0) return "a call about a trigger has no answer";
    if (this.#delivered.size < DELIVERIES) return "a delivery is not acknowledged";
    if ([...this.#delivered].some((id) => !view.jobs.has(id))) return "a delivery has no job";
    this.#checkDeliveries(view);
    const report = view.records(SCHEDULE).get("report");
    if (report === undefined) return "report does not exist";
    const lacking = [...this.#succeeded].find(
      (at) => at > report.updatedAt && !this.#runs.has(`report ${at}`),
    );
    return lacking === undefined ? "" : `report has no run for ${lacking}`;
  }

  #deliver(runId: JobId): void {
    const delivery = {
      name: "hook",
      revision: this.#hookRevision,
      runId,
      body: Buffer.from(runId),
    };
    this.#commands.until({ kind: "start-delivery", cause: "webhook", ...delivery }, ({ kind }) => {
      // It is rejected if a repetition of `put-schedule` has changed the revision.
      if (kind === "ok") this.#delivered.add(runId);
      else this.#time.after(100, () => this.#deliver(runId));
    });
  }

  /** Each acknowledged delivery has one job with its body, and one entry in the history. */
  #checkDeliveries(view: ClusterView): void {
    const history = firingsOf(view, "hook");
    for (const runId of this.#delivered) {
      const jobs = [...view.jobs.values()].filter(({ spec }) => specOf(spec).stdin === btoa(runId));
      const entries = history.filter(({ jobIds }) => jobIds.includes(runId));
      must(jobs.length === 1 && entries.length === 1, NAME, () => {
        return `delivery ${runId} has ${jobs.length} jobs and ${entries.length} runs`;
      });
    }
  }

  #noteResult({ id, state, scheduled }: Job): void {
    if (scheduled?.schedule !== "etl") return;
    if (state === "completed") this.#succeeded.add(scheduled.at);
    if (state !== "failed" || this.#failed.has(id)) return;
    this.#failed.add(id);
    const jobs = [{ jobId: this.#mint(), spec: this.#spec(0), rerunOf: id }];
    this.#commands.until({ kind: "submit-jobs", jobs }, () => {});
  }

  #checkStart({ id, scheduled, links, submittedIndex }: Job, view: ClusterView): void {
    if (scheduled === null || links?.rerunOf) return;
    const key = `${scheduled.schedule} ${scheduled.at}`;
    const known = this.#runs.get(key);
    must((known ?? id) === id, NAME, () => `${key} has started ${known} and ${id}`);
    this.#runs.set(key, id);
    if (known !== undefined || scheduled.schedule !== "report") return;
    const isReleased = [...view.jobs.values()].some(
      (job) =>
        job.scheduled?.schedule === "etl" &&
        job.scheduled.at === scheduled.at &&
        job.state === "completed" &&
        job.updatedIndex < submittedIndex,
    );
    must(isReleased, NAME, () => `${key} has started before etl succeeded`);
  }

  #put(name: string, change: Partial<ScheduleSpec>, done: () => void): void {
    const order: ScheduleSpec = {
      when: { kind: "none" },
      timezone: "UTC",
      startsAt: EPOCH_MILLIS as UnixMillis,
      overlap: "allow",
      catchUpMax: 100,
      jitterMillis: 0,
      jobs: this.#jobs(0),
      ...change,
    };
    const nextAt = change.when ? ((EPOCH_MILLIS + EVERY_MILLIS) as UnixMillis) : null;
    const put = { kind: "put-schedule", name, order, nextAt, paused: null } as const;
    this.#commands.until({ ...put, mayUseAll: true }, done);
  }

  #jobs(exitCode: number): ScheduleSpec["jobs"] {
    return [{ name: "main", spec: this.#spec(exitCode), secrets: [] }];
  }

  #spec(exitCode: number): Uint8Array {
    const script = { runMillis: this.#random.pick([5, 50, 400]), exitCode, exitsOnTerm: true };
    return encodeSpec(
      specWith({ driver: "plain", isOnLostExplicit: true, command: scriptCommand(script) }),
    );
  }

  #mint(): JobId {
    return mintJobId((n) => this.#random.below(n));
  }
}
