import type { UnixMillis } from "../../engine/model/ids.ts";
import type { ConfState } from "../../engine/raft/types.ts";
import type { Checker, Membership } from "./checker.ts";
import { arraysKeepTheirLimit } from "./checkers/jobs/arrays-keep-their-limit.ts";
import { arraysStopAtFailures } from "./checkers/jobs/arrays-stop-at-failures.ts";
import { attemptsDoNotOverlap } from "./checkers/jobs/attempts-do-not-overlap.ts";
import { attemptsStartOnce } from "./checkers/jobs/attempts-start-once.ts";
import { backfillsRunOnce } from "./checkers/jobs/backfills-run-once.ts";
import { elementsGetTheirItem } from "./checkers/jobs/elements-get-their-item.ts";
import { fanOutHappensOnce } from "./checkers/jobs/fan-out-happens-once.ts";
import { featureLevels } from "./checkers/jobs/feature-levels.ts";
import { finallyRunsLast } from "./checkers/jobs/finally-runs-last.ts";
import { heldJobsWait } from "./checkers/jobs/held-jobs-wait.ts";
import { jobsWaitForOthers } from "./checkers/jobs/jobs-wait-for-others.ts";
import { keysAreExclusive } from "./checkers/jobs/keys-are-exclusive.ts";
import { memoryGrowsAfterKills } from "./checkers/jobs/memory-grows-after-kills.ts";
import { prioritiesComeFirst } from "./checkers/jobs/priorities-come-first.ts";
import { queuesKeepOrder } from "./checkers/jobs/queues-keep-order.ts";
import { resultsFinal } from "./checkers/jobs/results-final.ts";
import { schedulesFireOnce } from "./checkers/jobs/schedules-fire-once.ts";
import { stepsNeedApproval } from "./checkers/jobs/steps-need-approval.ts";
import { tasksEndFirst } from "./checkers/jobs/tasks-end-first.ts";
import { tasksFitTheirNode } from "./checkers/jobs/tasks-fit-their-node.ts";
import { tasksKeepLimits } from "./checkers/jobs/tasks-keep-limits.ts";
import { unitsAreHeldOnce } from "./checkers/jobs/units-are-held-once.ts";
import { ackedEntriesDurable } from "./checkers/raft/acked-entries-durable.ts";
import { applyOnce } from "./checkers/raft/apply-once.ts";
import { CommittedLog } from "./checkers/raft/committed-log.ts";
import { committedOnQuorum } from "./checkers/raft/committed-on-quorum.ts";
import { confOneAtATime } from "./checkers/raft/conf-one-at-a-time.ts";
import { damagedHoldBack } from "./checkers/raft/damaged-hold-back.ts";
import { durableBeforeSent } from "./checkers/raft/durable-before-sent.ts";
import { electionSafety } from "./checkers/raft/election-safety.ts";
import { freshReads } from "./checkers/raft/fresh-reads.ts";
import { leaderAppendOnly } from "./checkers/raft/leader-append-only.ts";
import { leaderCompleteness } from "./checkers/raft/leader-completeness.ts";
import { type LeaderTiming, leadersAreAnswered } from "./checkers/raft/leaders-are-answered.ts";
import { logMatching } from "./checkers/raft/log-matching.ts";
import { monotonic } from "./checkers/raft/monotonic.ts";
import { progressSane } from "./checkers/raft/progress-sane.ts";
import { removalsKeepQuorum } from "./checkers/raft/removals-keep-quorum.ts";
import { stateMachineSafety } from "./checkers/raft/state-machine-safety.ts";
import { transfersEnd } from "./checkers/raft/transfers-end.ts";
import { truncationAboveCommit } from "./checkers/raft/truncation-above-commit.ts";
import type { Coverage } from "./coverage.ts";

/** The safety properties of Raft. */
export function raftCheckers(
  members: Membership,
  bootstrap: ConfState,
  timing: LeaderTiming,
): readonly Checker[] {
  const committed = new CommittedLog(bootstrap);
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
    removalsKeepQuorum(members),
  ];
}

/** The guarantees about jobs and attempts. `now` is the true time. */
export const jobCheckers = (
  now: () => UnixMillis,
  coverage: Coverage,
  firstLevel: number,
): readonly Checker[] => [
  schedulesFireOnce(now),
  backfillsRunOnce(),
  attemptsStartOnce(),
  attemptsDoNotOverlap(),
  resultsFinal(),
  jobsWaitForOthers(),
  stepsNeedApproval(),
  finallyRunsLast(),
  arraysKeepTheirLimit(),
  fanOutHappensOnce(),
  arraysStopAtFailures(),
  elementsGetTheirItem(),
  keysAreExclusive(),
  unitsAreHeldOnce(),
  tasksKeepLimits(),
  tasksFitTheirNode(),
  queuesKeepOrder(),
  prioritiesComeFirst(coverage),
  tasksEndFirst(firstLevel),
  heldJobsWait(),
  memoryGrowsAfterKills(),
  featureLevels(),
];
