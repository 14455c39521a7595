import type { Attempt, AttemptState, Job, JobState } from "../../cluster-state.ts";

/**
 * The allowed state transitions. Each happens at most once, so a repeated, late or reordered report
 * changes nothing. Only a late result leaves `lost` (`isLateResult`).
 */
const NEXT: Readonly<Record<AttemptState, readonly AttemptState[]>> = {
  assigned: ["starting", "running", "exited", "declined", "lost"],
  starting: ["running", "exited", "lost"],
  running: ["exited", "lost"],
  exited: [],
  declined: [],
  lost: [],
};

export const mayBecome = (from: AttemptState, to: AttemptState): boolean => NEXT[from].includes(to);

/** A finished attempt holds no resources on its node. */
export const isFinished = (attempt: Attempt): boolean => NEXT[attempt.state].length === 0;

const ENDED: Readonly<Record<JobState, boolean>> = {
  pending: false,
  assigned: false,
  running: false,
  completed: true,
  failed: true,
  cancelled: true,
};

/** A finished job never changes again until it is deleted. */
export const isJobFinished = (job: Pick<Job, "state">): boolean => ENDED[job.state];
