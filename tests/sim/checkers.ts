import type { UnixMillis } from "../../engine/lib/ids.ts";
import type { ConfState } from "../../engine/raft/types.ts";
import type { Checker, Membership } from "./checker.ts";
import { ackedEntriesDurable } from "./checkers/acked-entries-durable.ts";
import { applyOnce } from "./checkers/apply-once.ts";
import { arraysKeepTheirLimit } from "./checkers/arrays-keep-their-limit.ts";
import { attemptsDoNotOverlap } from "./checkers/attempts-do-not-overlap.ts";
import { attemptsStartOnce } from "./checkers/attempts-start-once.ts";
import { CommittedLog } from "./checkers/committed-log.ts";
import { committedOnQuorum } from "./checkers/committed-on-quorum.ts";
import { confOneAtATime } from "./checkers/conf-one-at-a-time.ts";
import { damagedHoldBack } from "./checkers/damaged-hold-back.ts";
import { durableBeforeSent } from "./checkers/durable-before-sent.ts";
import { electionSafety } from "./checkers/election-safety.ts";
import { featureLevels } from "./checkers/feature-levels.ts";
import { freshReads } from "./checkers/fresh-reads.ts";
import { heldJobsWait } from "./checkers/held-jobs-wait.ts";
import { jobsWaitForOthers } from "./checkers/jobs-wait-for-others.ts";
import { keysAreForOne } from "./checkers/keys-are-for-one.ts";
import { leaderAppendOnly } from "./checkers/leader-append-only.ts";
import { leaderCompleteness } from "./checkers/leader-completeness.ts";
import { type LeaderTiming, leadersAreAnswered } from "./checkers/leaders-are-answered.ts";
import { logMatching } from "./checkers/log-matching.ts";
import { monotonic } from "./checkers/monotonic.ts";
import { progressSane } from "./checkers/progress-sane.ts";
import { resultsFinal } from "./checkers/results-final.ts";
import { schedulesFireOnce } from "./checkers/schedules-fire-once.ts";
import { stateMachineSafety } from "./checkers/state-machine-safety.ts";
import { tasksEndFirst } from "./checkers/tasks-end-first.ts";
import { tasksKeepLimits } from "./checkers/tasks-keep-limits.ts";
import { transfersEnd } from "./checkers/transfers-end.ts";
import { truncationAboveCommit } from "./checkers/truncation-above-commit.ts";

/** What Raft alone has to show. */
export function raftCheckers(
  members: Membership,
  founding: ConfState,
  timing: LeaderTiming,
): readonly Checker[] {
  const committed = new CommittedLog(founding);
  return [
    committed,
    electionSafety(),
    leaderAppendOnly(),
    logMatching(),
    leaderCompleteness(members),
    stateMachineSafety(),
    committedOnQuorum(members, committed),
    ackedEntriesDurable(members, committed),
    monotonic(),
    confOneAtATime(committed),
    truncationAboveCommit(committed),
    progressSane(members),
    durableBeforeSent(),
    damagedHoldBack(committed, timing.now),
    applyOnce(),
    freshReads(),
    leadersAreAnswered(timing),
    transfersEnd(),
  ];
}

/** What is promised about jobs and their attempts; `now`: what right clocks show. */
export const jobCheckers = (now: () => UnixMillis): readonly Checker[] => [
  schedulesFireOnce(now),
  attemptsStartOnce(),
  attemptsDoNotOverlap(),
  resultsFinal(),
  jobsWaitForOthers(),
  arraysKeepTheirLimit(),
  keysAreForOne(),
  tasksKeepLimits(),
  tasksEndFirst(),
  heldJobsWait(),
  featureLevels(),
];
