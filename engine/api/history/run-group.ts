import { JobHistory, type PastRun } from "../../../proto/gen/nl/v1/history.ts";
import type { JobId } from "../../model/ids.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { itemOf } from "../../state/jobs/element-id.ts";
import { retriesOf } from "../../state/jobs/run-times.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { memberOf } from "../../state/lineage/find-lineage.ts";
import { durationOf, readyAt, spansOf } from "./job-times.ts";
import { median } from "./median.ts";
import { peakMemoryOf, resourceFit } from "./resource-fit.ts";
import { mapInSlices, recordCount, type Sliced } from "./slices.ts";

/** Medians and resource use come from this many of the newest runs. */
const SAMPLE_RUNS = 500;
const RECENT_RUNS = 60;

/** What counts of a finished job or flow. */
type Run = {
  readonly id: string;
  readonly state: string;
  readonly durationMillis: number | undefined;
};

/** The runs of one name and owner, added newest first. Mutable. */
export class RunGroup {
  readonly name: string;
  readonly principal: string;
  readonly counts = { completed: 0, failed: 0, cancelled: 0, unfinished: 0, retries: 0, flaky: 0 };
  readonly sample: Job[] = [];
  /** The newest of the finished runs that have no job in `sample`. */
  readonly #others: PastRun[] = [];
  readonly #completedMillis: number[] = [];
  readonly #otherMillis: number[] = [];
  #worst: Run | null = null;

  constructor(name: string, principal: string) {
    this.name = name;
    this.principal = principal;
  }

  get runs(): number {
    return this.counts.completed + this.counts.failed + this.counts.cancelled;
  }

  /** A failed run often ends early, so those count only if none completed. */
  usualMillis(): number | undefined {
    return median(this.#completedMillis) ?? median(this.#otherMillis);
  }

  /** Adds a flow, or a job of which only the record of its scheduled run is left. */
  addRun(run: PastRun): void {
    this.#count({ id: run.id, state: run.state, durationMillis: run.durationMillis });
    if (run.state !== "running" && this.#others.length < RECENT_RUNS) this.#others.push(run);
  }

  #count(run: Run): void {
    const { state, durationMillis } = run;
    if (state !== "completed" && state !== "failed" && state !== "cancelled") {
      this.counts.unfinished += 1;
      return;
    }
    this.counts[state] += 1;
    if (durationMillis === undefined) return;
    if (durationMillis > (this.#worst?.durationMillis ?? -1)) this.#worst = run;
    const durations = state === "completed" ? this.#completedMillis : this.#otherMillis;
    if (this.runs <= SAMPLE_RUNS) durations.push(durationMillis);
  }

  addJob(view: ClusterView, job: Job): void {
    this.#count({ id: job.id, state: job.state, durationMillis: durationOf(job, 0) });
    if (!isJobFinished(job)) return;
    this.counts.retries += retriesOf(view, job);
    if (isFlaky(view, job)) this.counts.flaky += 1;
    if (this.sample.length < SAMPLE_RUNS) this.sample.push(job);
  }

  /** `runs` are those of `sample`, newest first. */
  summary(runs: readonly PastRun[]): JobHistory {
    const waits = runs.flatMap(({ waitMillis }) => waitMillis ?? []);
    return JobHistory.fromPartial({
      ...this.counts,
      name: this.name,
      principal: this.principal,
      runs: this.runs,
      worstMillis: this.#worst?.durationMillis,
      worstId: this.#worst?.id ?? "",
      usualMillis: this.usualMillis(),
      usualWaitMillis: median(waits),
      worstWaitMillis: waits.length === 0 ? undefined : Math.max(...waits),
      recent: [...runs, ...this.#others]
        .sort((a, b) => b.submittedAt - a.submittedAt)
        .slice(0, RECENT_RUNS)
        .reverse(),
    });
  }
}

/** The summary of a group of jobs, with their waits and their resource use. */
export function* jobHistory(view: ClusterView, group: RunGroup): Sliced<JobHistory> {
  const details = yield* mapInSlices(group.sample, recordCount, (job) => ({
    job,
    attempts: view.attemptsOf(job.id),
    waitMillis: waitOf(view, job),
    retries: retriesOf(view, job),
  }));
  const runs = details.map(({ job, attempts, waitMillis, retries }) => ({
    id: job.id,
    state: job.state,
    submittedAt: job.submittedAt,
    durationMillis: durationOf(job, 0),
    waitMillis,
    retries,
    peakMemoryBytes: peakMemoryOf(attempts),
  }));
  return { ...group.summary(runs), ...resourceFit(details), failedId: failedId(view, group) };
}

function failedId(view: ClusterView, { sample: [newest] }: RunGroup): string | undefined {
  const job = newest?.links?.array ? view.jobs.get(newest.links.array as JobId) : newest;
  return job?.state === "failed" ? job.id : undefined;
}

function waitOf(view: ClusterView, job: Job): number | undefined {
  const first = spansOf(view, job, 0).find(({ kind }) => kind === "running");
  return first && Math.max(0, first.from - readyAt(view, job, 0));
}

function isFlaky(view: ClusterView, job: Job): boolean {
  if (job.state !== "completed") return false;
  if ((job.run?.failures ?? 0) > 0) return true;
  const original = repeatedRun(view, job);
  return original?.state === "failed" && isUnchanged(original, job);
}

/** An element repeats an element that was rerun alone, or the same index of the rerun array. */
function repeatedRun(view: ClusterView, { id, links }: Job): Job | undefined {
  const earlier = links === null ? null : memberOf(view, id).earlier;
  return earlier && links?.array ? view.element(earlier.id, links.index) : earlier?.job;
}

function isUnchanged(original: Job, rerun: Job): boolean {
  const [before, after] = [specOf(original.spec), specOf(rerun.spec)];
  if (itemOf(original, before.array) !== itemOf(rerun, after.array)) return false;
  return original.spec.hash === rerun.spec.hash || Bun.deepEquals(work(before), work(after));
}

/** Leaves out what every rerun changes: the choice of elements and the conditions of its start. */
const work = (spec: JobSpec) => ({
  ...spec,
  array: null,
  held: false,
  after: spec.after.map(({ job }) => job),
});
