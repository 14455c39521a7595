import type { HistoryEvent } from "../history.ts";
import {
  cancellationsHold,
  idsAreStable,
  readsAreCurrent,
  rejectionsHaveNoEffect,
  resultsAreFinal,
  resultsAreTrue,
  staleReadsHaveAge,
  submissionsSurvive,
} from "./durability.ts";
import {
  attemptsHaveReasons,
  attemptsNeverOverlap,
  attemptsStartOnce,
  declinedNeverStarted,
  dependenciesHold,
  finishedMeansStopped,
  limitsHold,
  onceMeansOnce,
  runsStartOnce,
} from "./execution.ts";
import {
  agentsStopOnlyForTheirDisk,
  artifactsAreWhole,
  drainedMeansEmpty,
  filesAreIntact,
  limitsGiveRetryTimes,
  outputIsWhole,
  serversAgree,
  tasksSurviveTheAgent,
} from "./operations.ts";
import { type Check, Timeline } from "./timeline.ts";

export type Violation = { readonly check: keyof typeof CHECKS; readonly detail: string };

/** The README maps each line of `nl help guarantees` to these. */
export const CHECKS = {
  submissionsSurvive,
  idsAreStable,
  resultsAreFinal,
  resultsAreTrue,
  cancellationsHold,
  readsAreCurrent,
  staleReadsHaveAge,
  rejectionsHaveNoEffect,
  attemptsStartOnce,
  attemptsNeverOverlap,
  attemptsHaveReasons,
  finishedMeansStopped,
  limitsHold,
  dependenciesHold,
  declinedNeverStarted,
  onceMeansOnce,
  runsStartOnce,
  drainedMeansEmpty,
  tasksSurviveTheAgent,
  outputIsWhole,
  artifactsAreWhole,
  filesAreIntact,
  serversAgree,
  agentsStopOnlyForTheirDisk,
  limitsGiveRetryTimes,
} satisfies Record<string, Check>;

/** Finds what contradicts the guarantees in the history of a run whose jobs have all finished. */
export function checkHistory(history: readonly HistoryEvent[]): readonly Violation[] {
  const timeline = new Timeline(history);
  const names = Object.keys(CHECKS) as readonly Violation["check"][];
  return names.flatMap((check) =>
    [...new Set(CHECKS[check](timeline))].map((detail) => ({ check, detail })),
  );
}
