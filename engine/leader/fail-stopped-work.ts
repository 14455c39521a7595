import { BACKGROUND_LEVEL } from "../model/feature-level.ts";
import { parseAttemptId } from "../model/ids.ts";
import { BACKGROUND_REMEDY, needsBackgroundWork } from "../model/jobs/background-work.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { AttemptReport } from "../state/command.ts";

/**
 * Turns a success into a failure if the node had to stop background work (ADR-0184). The leader
 * decides, because stored schedules have no `kill_mode: stop` below `BACKGROUND_LEVEL`.
 */
export function failStoppedWork(view: ClusterView, given: AttemptReport): AttemptReport {
  if (!given.killedProcesses || view.featureLevel < BACKGROUND_LEVEL) return given;
  const { killedProcesses, ...report } = given;
  const job = view.jobs.get(parseAttemptId(report.attemptId).jobId);
  // An older personal worker also names daemons.
  const isExact = (view.nodes.get(report.nodeId)?.featureLevel ?? 0) >= BACKGROUND_LEVEL;
  const isSuccess = report.end === "exited" && report.exitCode === 0;
  if (!isSuccess || !isExact || !job || !needsBackgroundWork(view.upward.upgradedSpec(view, job)))
    return report;
  const cause = `the command exited with 0, but nl had to stop ${killedProcesses}: ${BACKGROUND_REMEDY}`;
  const detail = [cause, report.detail].filter((part) => part !== "").join("; ");
  return { ...report, exitCode: 1, isOverruled: true, carriedResult: undefined, detail };
}
