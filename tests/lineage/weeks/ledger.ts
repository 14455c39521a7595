import type { JobId } from "../../../engine/model/ids.ts";
import type { Definition, Zone } from "./definition.ts";

export type SeenJob = {
  readonly id: JobId;
  readonly step: string;
  readonly run: SeenRun;
  end: string | null;
  /** Its submission, if it never started. */
  endedAt: number;
};

/** One submission for a scheduled time, with its reruns. */
export type SeenRun = {
  readonly ledger: Ledger;
  readonly at: number;
  /** `NL_SCHEDULED_DATE` of its first job. */
  readonly date: string;
  readonly cause: string;
  readonly definition: Definition;
  /** In submission order. */
  readonly jobs: SeenJob[];
  /** Its record does not return if a failed rerun makes it the last success again. */
  hasLostRecord?: boolean;
};

/** `before` is null for the return after a removal. */
type SeenChange = {
  readonly before: Definition | null;
  readonly wasPaused: boolean;
  readonly changesPause: boolean;
};

/** Everything that has happened to one schedule. Unlike nl, it forgets nothing. */
export class Ledger {
  definition: Definition;
  /** The edits, removals and returns, oldest first. */
  readonly changes: SeenChange[] = [];
  /** Every zone that it has had. */
  readonly zones = new Set<Zone>();
  isPaused = false;
  /** The last edit only moved it to another project. */
  wasMoved = false;
  /** Of its latest creation. */
  createdAt = 0;
  /** How nl distinguishes it from other schedules of its name. */
  createdIndex = 0;
  removedAt: number | null = null;
  /** The run that counts for each time. */
  readonly runs = new Map<number, SeenRun>();
  /** The times that came under the definition of their day, each with what it needed then. */
  readonly due = new Map<number, Ledger | undefined>();

  /** The times that came while nothing justified skipping them. */
  readonly owed = new Set<number>();
  /** The times of requested manual runs, which may still be queued. */
  readonly requested = new Set<number>();

  constructor(definition: Definition) {
    this.definition = definition;
  }

  get name(): string {
    return this.definition.name;
  }

  /** Oldest first. */
  get sortedRuns(): readonly SeenRun[] {
    return [...this.runs.values()].sort((a, b) => a.at - b.at);
  }

  get lastSuccess(): SeenRun | undefined {
    return this.sortedRuns.findLast(hasCompleted);
  }

  /** The time that a dependent run follows: the latest that is not after its own. */
  neededTime(until: number): number {
    return Math.max(0, ...[...this.due.keys(), ...this.runs.keys()].filter((at) => at <= until));
  }
}

/** The latest job of each step. */
export const latestJobs = ({ jobs }: SeenRun): readonly SeenJob[] => [
  ...new Map(jobs.map((job) => [job.step, job])).values(),
];

export function outcomeOf(run: SeenRun): string {
  const ends = latestJobs(run).map(({ end }) => end ?? "running");
  return ["running", "failed", "cancelled"].find((end) => ends.includes(end)) ?? "completed";
}

export const hasCompleted = (run: SeenRun | undefined): boolean =>
  run !== undefined && outcomeOf(run) === "completed";
