import type { Definition } from "./definition.ts";

/** The rows after `from`, up to and including `to`. */
export type Range = { readonly from: number; readonly to: number };

/** One start of `load`, with its reruns. */
export type SeenRun = {
  readonly id: string;
  readonly at: number;
  /** Its position among all starts. */
  readonly order: number;
  readonly owner: string;
  readonly isTrial: boolean;
  readonly mayStore: boolean;
  readonly received: string | undefined;
  /** Undefined if no earlier success is known; null if its record may have been deleted. */
  readonly previousAt: number | null | undefined;
  /** What its step with `carry` has returned. */
  readonly results: string[];
  /** The exit codes of its attempts. */
  readonly exits: number[];
  /** It was cancelled, or a step has run more than once, so its exits do not give its outcome. */
  isAltered: boolean;
  /** It is being resumed in full, so its success must store its result. */
  isResumed: boolean;
  outcome: string;
};

/** What the model knows of the cluster. It is plain data, so that a backup can copy it. */
export type Ledger = {
  definition: Definition;
  /** By run id. */
  readonly runs: Map<string, SeenRun>;
  /** The run that counts for each time. */
  readonly byTime: Map<number, SeenRun>;
  value: { readonly text: string; readonly at: number; readonly order: number } | undefined;
  /** The times for which `report` has started. */
  readonly reports: number[];
  isPaused: boolean;
  /** When `load` was created or resumed, was last changed, and got its times. */
  watchedSince: number;
  changedAt: number;
  timedAt: number;
  /** The times that it had under earlier definitions, and those of its backfills. */
  readonly formerTimes: number[];
  lastDeadline: number;
  /** While the alert `done_by` is active: the late time, and the start of its day. */
  late: { readonly at: number; readonly from: number } | null;
};

export const newLedger = (definition: Definition, now: number): Ledger => ({
  definition,
  runs: new Map(),
  byTime: new Map(),
  value: undefined,
  reports: [],
  isPaused: false,
  watchedSince: now,
  changedAt: now,
  timedAt: now,
  formerTimes: [],
  lastDeadline: 0,
  late: null,
});

export const isSuccess = (run: SeenRun | undefined): boolean =>
  run?.outcome === "completed" && !run.isTrial;

/** 0 if there is none. */
export const lastSuccessAt = ({ byTime }: Ledger, before = Number.POSITIVE_INFINITY): number =>
  Math.max(
    0,
    ...byTime
      .values()
      .filter((run) => run.at < before && isSuccess(run))
      .map(({ at }) => at),
  );
