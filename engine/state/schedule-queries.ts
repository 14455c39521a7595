import type { KeptRun } from "../model/disk/store-items.ts";
import type { UnixMillis } from "../model/ids.ts";
import type { JobSpec } from "../model/job-spec.ts";
import type { Owned } from "../security/ownership.ts";
import type { Team } from "./access/team.ts";
import type { ClusterView, Job } from "./cluster-state.ts";
import type { Rejection } from "./command.ts";
import type { Fact } from "./fact.ts";
import type { JobSource } from "./jobs/job-source.ts";
import type { Evictable, RetentionInput, RetentionRule } from "./jobs/retention.ts";

/** What the core may know of a schedule: whose it is, and what it would submit. */
export type ScheduleOutline = {
  /** Its name. */
  readonly id: string;
  readonly principal: string;
  readonly mayUseAll: boolean;
  readonly team?: string | undefined;
  /** The index of its last take-over. No earlier job is shared. */
  readonly ownedSince?: number | undefined;
  readonly paused: boolean;
  readonly pausedUntil?: number | undefined;
  readonly timezone: string;
  readonly webhook?: { readonly secret: string } | undefined;
  readonly jobs: readonly {
    readonly name: string;
    readonly spec: Uint8Array;
    readonly secrets: readonly string[];
  }[];
};

/**
 * All that the core may ask about schedules, as in `view.upward.zoneOfJob(view, job)` (ADR-0212).
 * None changes the replicated state. For a job that no schedule has started, a query returns
 * nothing, false or the spec unchanged.
 */
export type ScheduleQueries = {
  readonly schedules: (view: ClusterView) => ReadonlyMap<string, ScheduleOutline>;
  /** The earlier definitions that an undo may bring back, whose uploads do not expire. */
  readonly recentDefinitions: (view: ClusterView, now: number) => readonly ScheduleOutline[];
  readonly isScheduleFact: (fact: Fact) => boolean;
  /** Tests for the jobs of a name, without those of another user's removed schedule. */
  readonly scheduleTest: (view: ClusterView, name: string) => (job: Job) => boolean;
  /** The schedule through which a schedule, flow or job is now shared with `person`. */
  readonly sharedSchedule: (
    view: ClusterView,
    person: string,
    object: Owned,
  ) => ScheduleOutline | undefined;
  readonly sharingTeam: (view: ClusterView, object: Owned) => Team | undefined;

  /** The job of an earlier run, for which this one stays blocked. */
  readonly jobAhead: (view: ClusterView, job: Job) => Job | undefined;
  /** Rejects a rerun of `original` that would overlap another run of its schedule. */
  readonly rejectOverlap: (
    view: ClusterView,
    original: Job | undefined,
  ) => Extract<Rejection, { kind: "schedule-still-runs" }> | null;
  /** The time zone in which the job's run was planned. */
  readonly zoneOfJob: (view: ClusterView, job: Job) => string | undefined;
  /** Whether the job's schedule now has a step with exactly this spec. */
  readonly isDefinedStep: (view: ClusterView, job: Job, spec: JobSpec) => boolean;
  /** Whether the polls of the job's flow found nothing to do. */
  readonly isInEmptyFlow: (view: ClusterView, job: Job) => boolean;

  /** The job's spec, with the former defaults that an upgrade has written into its schedule. */
  readonly upgradedSpec: (view: ClusterView, job: Job) => JobSpec;
  /** Whether the job's schedule lacks an administrator's rights. */
  readonly lacksAdminMark: (view: ClusterView, job: Job) => boolean;
  /** Adds the variables with what the run receives from the previous one, and from its needs. */
  readonly withPreviousRun: (view: ClusterView, job: Job, spec: JobSpec) => JobSpec;
  /** Adds the variables that name the schedule and the time. */
  readonly withSchedule: (view: ClusterView, job: Job, spec: JobSpec) => JobSpec;

  /** The cluster's period, or what the source's `keep` and last runs make of it. */
  readonly retentionRule: (input: RetentionInput, source: JobSource) => RetentionRule;
  /** Tests for the jobs that the source retains beyond the cluster's period. */
  readonly keptTest: (input: RetentionInput, source: JobSource) => (job: Job) => boolean;
  /** Whether `keep` covers every job of the source that has not expired. */
  readonly keepsEveryJob: (input: RetentionInput, source: JobSource) => boolean;
  /** The name of the schedule that retains the job. */
  readonly keptBy: (view: ClusterView, job: Job) => string | undefined;
  /** Null if the source keeps no runs. */
  readonly runStandings: (
    view: ClusterView,
    source: JobSource,
  ) => ((at: UnixMillis) => RunStanding) | null;
  /** The order in which scheduled work is deleted at a limit. */
  readonly scheduledOrder: <T>(view: ClusterView, evictable: Evictable<T>) => Generator<T>;
  /** Adds up to `countMax` runs to the index that `retentionRule` reads, and returns their number. */
  readonly updateSeries: (view: ClusterView, source: JobSource, countMax: number) => number;

  /** Whether an upgrade still builds the records of runs from the stored jobs. */
  readonly canImport: (view: ClusterView) => boolean;
  /** The work that must finish before the feature level can rise. */
  readonly awaitedWork: (view: ClusterView) => string | null;
};

type RunStanding = Pick<KeptRun<never>, "isUnsuccessful" | "isLastSuccess" | "hasOwnValues">;
