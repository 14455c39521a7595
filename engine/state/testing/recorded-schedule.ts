import { WHOLE_RUNS } from "../../schedules/state/backfill.ts";
import { needsMaintenance } from "../../schedules/state/runs/maintain-runs.ts";
import { runAt, runsBefore } from "../../schedules/state/runs/read-runs.ts";
import type { ScheduledRun } from "../../schedules/state/runs/scheduled-run.ts";
import { job, START } from "./test-cluster.ts";
import { minute, TestSchedule } from "./test-schedule.ts";

/** `nightly` with the operations that write and read its run records. */
export class RecordedSchedule extends TestSchedule {
  record(number: number): ScheduledRun | undefined {
    return runAt(this.state, this.schedule, minute(number));
  }

  /** By minute. */
  get states(): Readonly<Record<number, string>> {
    const runs = runsBefore(this.state, this.schedule);
    return Object.fromEntries(runs.map(({ at, state }) => [(at - START) / 60_000, state]));
  }

  /** Fires a minute, ends its job and deletes it. */
  pass(number: number, exitCode = 0): void {
    this.fire(number);
    this.exit(number, exitCode);
    this.collect(number);
  }

  /** Runs one minute again, as the job of this number. */
  backfill(number: number, jobNumber: number, exitCode = 0): void {
    const { id: name, when, timezone, startsAt, revision } = this.schedule;
    const [at, backfillId] = [minute(number), job(jobNumber)];
    const range = { from: at, to: at, total: 1, maxParallel: 1, rerun: true };
    this.run({
      kind: "start-backfill",
      name,
      revision,
      plan: { when, timezone, startsAt, backfillId, ...range, ...WHOLE_RUNS },
    });
    const advance = {
      kind: "advance-backfill",
      name,
      backfillId,
      nextAt: null,
      runId: backfillId,
    } as const;
    this.run({ ...advance, instant: at });
    this.exit(jobNumber, exitCode);
    this.run({ ...advance, instant: null });
  }

  removeSchedule(): void {
    this.run({ kind: "remove-schedule", name: "nightly", mayChangeAny: true });
  }

  /** Does what the leader would, and returns the number of entries. */
  maintain(): number {
    let entries = 0;
    for (; needsMaintenance(this.state, this.now); entries++) this.run({ kind: "maintain-runs" });
    return entries;
  }
}
