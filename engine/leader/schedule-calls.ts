import type { StoreLimit } from "../model/disk/store-items.ts";
import type { NodeId, UnixMillis } from "../model/ids.ts";
import type { StoppedSchedule } from "../model/node/losses.ts";
import type { Message, ReportedJob } from "../platform/notifier.ts";
import type { UpcomingRun } from "../scheduler/ahead/awaited-nodes.ts";
import type { BlobRecord } from "../state/blobs/blob.ts";
import type { KeepNote } from "../state/blobs/keep-note.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import type { AttemptReport } from "../state/command.ts";
import type { RetentionInput } from "../state/jobs/retention.ts";
import type { StoreInput } from "./blobs/read-store.ts";
import type { Machines } from "./losses/machines.ts";
import type { NamesByMachine } from "./losses/only-copies.ts";

/**
 * What the duties for jobs, blobs and notifications need from the leader's part of schedules
 * (ADR-0212). `leader-duties.ts` supplies it.
 */
export type LeaderScheduleCalls = {
  /** The runs that are due within `windowMillis` of `now`, soonest first. */
  readonly upcomingRuns: (
    view: ClusterView,
    now: UnixMillis,
    windowMillis: number,
  ) => readonly UpcomingRun[];
  /** Turns the report of a scheduled step into a failure, if its exit could lose rows. */
  readonly failDoubtfulWork: (view: ClusterView, report: AttemptReport) => AttemptReport;

  /** For the schedules that lose kept runs when these jobs are deleted at a limit. */
  readonly notesOnEviction: (input: RetentionInput, jobs: readonly Job[]) => readonly KeepNote[];
  /** For the schedules whose kept data a node is about to delete. */
  readonly notesOnTrimming: (
    view: ClusterView,
    node: { readonly holder: NodeId; readonly followsDisk: boolean },
    kept: readonly BlobRecord[],
  ) => readonly KeepNote[];
  readonly reviewKeptData: (input: StoreInput & StoreLimit) => KeepReview;
  readonly hasKeepAlert: (view: ClusterView, name: string) => boolean;
  readonly scheduleLosses: (view: ClusterView, machines: Machines) => ScheduleLosses;

  /** What a notification says about the run that a job belongs to. */
  readonly reportedRun: (view: ClusterView, job: Job) => Pick<ReportedJob, "run" | "runChanges">;
  /** The text of a schedule's alert in a notification. */
  readonly alertDetail: (view: ClusterView, alert: Message["alerts"][number]) => string;
};

export type KeepReview = {
  /** The kept data of the node exceeds its protected share. */
  readonly isCrowded: boolean;
  /** The risks that the state does not have yet, or that are due to be renewed. */
  readonly notes: readonly KeepNote[];
};

export type ScheduleLosses = {
  readonly stopped: StoppedSchedule[];
  /** Without the schedules in `stopped`. */
  readonly byMachine: NamesByMachine;
};
