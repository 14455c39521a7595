import { ENTRY_BYTES_MAX, reportBytes } from "../executor/report.ts";
import { err, ok } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import type { Index, JobId } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";
import { withAvailableMemory } from "../scheduler/available-memory.ts";
import type { AttemptReport } from "../state/command.ts";
import type { ManageBlobs } from "./blobs/manage-blobs.ts";
import { failStoppedWork } from "./fail-stopped-work.ts";
import type { Leadership } from "./leadership.ts";
import { proposeError } from "./propose-error.ts";
import { stepToCancel } from "./step-to-cancel.ts";

type Waiting = {
  readonly reports: readonly AttemptReport[];
  readonly done: Done<Index, NlError>;
};

const REPORTS_PER_ENTRY_MAX = 400;
const REPORTS_WAITING_MAX = 20_000;

/** Combines the reports of many nodes into one log entry. */
export class ReportBatcher {
  readonly #leadership: Leadership;
  readonly #blobs: ManageBlobs;
  #waiting: Waiting[] = [];
  #waitingCount = 0;
  #isFlushDue = false;
  #flushedAtMillis = Number.NEGATIVE_INFINITY;

  constructor(leadership: Leadership, blobs: ManageBlobs) {
    this.#leadership = leadership;
    this.#blobs = blobs;
  }

  /** Succeeds once the reports are committed and applied on this node. */
  receive(reports: readonly AttemptReport[], done: Done<Index, NlError>): void {
    const { view } = this.#leadership.options.replica;
    const steps = new Set(reports.flatMap((report) => stepToCancel(view, report) ?? []));
    this.#cancelFirst([...steps], { reports, done });
  }

  end(error: NlError): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#waitingCount = 0;
    for (const { done } of waiting) done(err(error));
  }

  #cancelFirst([jobId, ...others]: readonly JobId[], waiting: Waiting): void {
    if (jobId === undefined) {
      this.#enqueue(waiting);
      return;
    }
    this.#leadership.propose({ kind: "cancel-job", jobId }, (proposed) => {
      if (!proposed.ok) waiting.done(err(proposeError(proposed.error)));
      else if (this.#leadership.hasEnded) waiting.done(err(proposeError({ kind: "dropped" })));
      else this.#cancelFirst(others, waiting);
    });
  }

  #enqueue({ reports, done }: Waiting): void {
    if (this.#waitingCount + reports.length > REPORTS_WAITING_MAX) {
      const error = nlError("overloaded", "too many pending reports", "", 1_000);
      this.#leadership.options.timers.soon(() => done(err(error)));
      return;
    }
    this.#waiting.push({ reports, done });
    this.#waitingCount += reports.length;
    this.#flushWhenDue();
  }

  /** Flushes immediately after an idle period, and otherwise at the end of the batch interval. */
  #flushWhenDue(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    const { clock, settings } = this.#leadership.options;
    const dueAtMillis = this.#flushedAtMillis + settings.reportBatchMillis;
    const waitMillis = dueAtMillis - clock.monotonicMillis();
    if (waitMillis > 0) this.#leadership.after(waitMillis, () => this.#flush());
    else this.#leadership.soon(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushDue = false;
    this.#flushedAtMillis = this.#leadership.options.clock.monotonicMillis();
    while (this.#waiting.length > 0) this.#proposeOne();
  }

  #proposeOne(): void {
    const { view } = this.#leadership.options.replica;
    const batch: Waiting[] = [];
    const reports: AttemptReport[] = [];
    let bytes = 0;
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      const isFull =
        reports.length + next.reports.length > REPORTS_PER_ENTRY_MAX ||
        bytes + callBytes(next.reports) > ENTRY_BYTES_MAX;
      if (isFull && batch.length > 0) break;
      bytes += callBytes(next.reports);
      this.#waiting.shift();
      batch.push(next);
      for (const report of next.reports)
        reports.push(
          this.#leadership.schedules.failDoubtfulWork(
            view,
            failStoppedWork(view, withAvailableMemory(view, report)),
          ),
        );
    }
    this.#waitingCount -= reports.length;
    const admitted = this.#blobs.admit(reports);
    this.#leadership.propose({ kind: "report-attempts", reports: admitted }, (proposed) => {
      const answer = proposed.ok ? ok(proposed.value.index) : err(proposeError(proposed.error));
      for (const { done } of batch) done(answer);
    });
  }
}

/** An upper bound, so that an oversized call fails alone instead of failing its whole batch. */
const callBytes = (reports: readonly AttemptReport[]): number =>
  reports.reduce((sum, report) => sum + reportBytes(report), 0);
