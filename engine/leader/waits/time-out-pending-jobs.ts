import type { JobId, NodeId, UnixMillis } from "../../model/ids.ts";
import { WhyWaiting } from "../../scheduler/why-waiting.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { Leadership } from "../leadership.ts";
import type { SleepLog } from "../leases/sleep-log.ts";

const JOBS_PER_ENTRY_MAX = 250;
/** The reason may quote labels, and the entry must stay within its size limit. */
const DETAIL_LENGTH_MAX = 300;

type NodeHealth = {
  readonly suspects: ReadonlySet<NodeId>;
  readonly lowOnDisk: ReadonlySet<NodeId>;
};

/** Fails jobs whose `pending_timeout` has passed, and records what they waited for. */
export class TimeOutPendingJobs {
  readonly #leadership: Leadership;
  readonly #health: () => NodeHealth;
  readonly #sleeps: SleepLog;

  constructor(leadership: Leadership, health: () => NodeHealth, sleeps: SleepLog) {
    this.#sleeps = sleeps;
    this.#leadership = leadership;
    this.#health = health;
  }

  /** The delay lets a new leader assign the jobs that waited for the election. */
  start(): void {
    this.#leadership.after(this.#leadership.options.settings.watchMillis, () => this.#check());
  }

  #pollLater(): void {
    this.#leadership.poll(this.#leadership.options.settings.watchMillis, () => this.#check());
  }

  #check(): void {
    const { replica } = this.#leadership.options;
    const { view } = replica;
    const now = replica.time();
    const { retryWaitMillis } = this.#leadership.options.settings;
    const why = new WhyWaiting({ view, now, retryWaitMillis, ...this.#health() });
    const overdue = [
      ...view.waits
        .overdue(now)
        .filter((id) => this.#hasWaitedAwake(id, now, why))
        .take(JOBS_PER_ENTRY_MAX),
    ];
    if (overdue.length === 0 || replica.status().areClocksSplit) {
      this.#pollLater();
      return;
    }
    const jobs = overdue.map((jobId) => {
      const detail = `no node within pending_timeout: ${why.of(jobId)?.words ?? ""}`;
      return { jobId, detail: detail.slice(0, DETAIL_LENGTH_MAX).toWellFormed() };
    });
    this.#leadership.propose({ kind: "time-out-pending", jobs }, (proposed) => {
      const isMore = proposed.ok && jobs.length === JOBS_PER_ENTRY_MAX;
      if (isMore) this.#leadership.soon(() => this.#check());
      else this.#pollLater();
    });
  }

  #hasWaitedAwake(jobId: JobId, now: UnixMillis, why: WhyWaiting): boolean {
    const job = this.#leadership.options.replica.view.jobs.get(jobId);
    if (job === undefined) return false;
    const waitedMillis = now - (job.run?.notBefore ?? job.submittedAt);
    return (
      waitedMillis - this.#sleeps.inactiveMillis(waitedMillis) >=
      specOf(job.spec).pendingTimeoutMillis + why.retryWaitMillis(job)
    );
  }
}
