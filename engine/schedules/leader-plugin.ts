/** The entry point for `engine/leader/leader-duties.ts`. */

import type { Leadership } from "../leader/leadership.ts";
import type { SleepLog } from "../leader/leases/sleep-log.ts";
import type { LeaderScheduleCalls } from "../leader/schedule-calls.ts";
import type { Fact } from "../state/fact.ts";
import type { Contacts } from "./leader/absences.ts";
import { failDoubtfulWork } from "./leader/fail-doubtful-work.ts";
import { FireSchedules } from "./leader/fire-schedules.ts";
import { notesOnEviction } from "./leader/keep-notes.ts";
import { hasKeepAlert, notesOnTrimming, reviewKeptData } from "./leader/keep-risks.ts";
import { maintainRunRecords } from "./leader/maintain-run-records.ts";
import { alertDetail, reportedRun } from "./leader/reported-run.ts";
import type { BackfillPlanning } from "./leader/run-backfills.ts";
import { RunBackfills } from "./leader/run-backfills.ts";
import { scheduleLosses } from "./leader/schedule-losses.ts";
import { upcomingRuns } from "./leader/upcoming-runs.ts";
import { WatchSchedules } from "./leader/watch-schedules.ts";

export type { BackfillPlanning };

export const LEADER_SCHEDULE_CALLS: LeaderScheduleCalls = {
  upcomingRuns,
  failDoubtfulWork,
  notesOnEviction,
  notesOnTrimming,
  reviewKeptData,
  hasKeepAlert,
  scheduleLosses,
  reportedRun,
  alertDetail,
};

/** Everything that a leader does for schedules during one term. */
export class ScheduleDuties {
  readonly #leadership: Leadership;
  readonly #firing: FireSchedules;
  readonly #alerts: WatchSchedules;
  readonly #backfills: RunBackfills;

  constructor(
    leadership: Leadership,
    {
      nodes,
      sleeps,
      planning,
    }: {
      readonly nodes: Contacts;
      readonly sleeps: SleepLog;
      readonly planning: BackfillPlanning;
    },
  ) {
    this.#leadership = leadership;
    this.#firing = new FireSchedules(leadership, nodes, sleeps);
    this.#alerts = new WatchSchedules(leadership, sleeps);
    this.#backfills = new RunBackfills(leadership, planning);
  }

  start(): void {
    this.#firing.start();
    this.#backfills.start();
    this.#alerts.start();
    maintainRunRecords(this.#leadership);
  }

  onFacts(facts: readonly Fact[]): void {
    this.#firing.onFacts(facts);
    this.#alerts.onFacts(facts);
    this.#backfills.onFacts(facts);
  }

  onNodesChanged(): void {
    this.#firing.onNodesChanged();
  }
}
