import { MAINTENANCE_LEVEL, MISS_CAUSE_LEVEL } from "../../model/feature-level.ts";
import { newestWithin } from "../../model/limits.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import { addEvent, pauseEvent } from "../events/cluster-event.ts";
import type { LogCommand } from "../log-command.ts";
import { CLUSTER, currentPause, PAUSES, type Pause, pausesOf } from "./pause.ts";

type PauseCluster = { readonly kind: "pause-cluster"; readonly message: string };
type ResumeCluster = { readonly kind: "resume-cluster"; readonly clockAt?: number | undefined };

export const PAUSE_CLUSTER: LogCommand<PauseCluster, "pauseCluster"> = {
  kind: "pause-cluster",
  level: MAINTENANCE_LEVEL,
  describe: ({ message }) => `pause the cluster${message && `: ${message}`}`,
  apply: applyPauseCluster,
};

export const RESUME_CLUSTER: LogCommand<ResumeCluster, "resumeCluster"> = {
  kind: "resume-cluster",
  level: MAINTENANCE_LEVEL,
  describe: () => "resume the cluster",
  apply: applyResumeCluster,
};

/**
 * Recalls every attempt that its node has not reported as started. Pausing again changes only the
 * reason, if one is given.
 */
function applyPauseCluster(applying: Applying, { message }: PauseCluster): Outcome {
  const { state, at: startedAt, principal } = applying;
  const current = currentPause(state);
  if (current !== undefined) {
    if (message !== "") replaceLast(applying, { ...current, principal, message });
    return applying.done(true);
  }
  const pauses = [...pausesOf(state), { startedAt, endedAt: null, principal, message }];
  applying.put(PAUSES, { id: CLUSTER, pauses: newestWithin("pauses", pauses) });
  addEvent(applying, pauseEvent({ principal, message }));
  // Sorted, because the order of a node's live attempts differs after a snapshot is loaded.
  const unstarted = [...state.nodes.keys()]
    .flatMap((nodeId) => state.liveAttempts(nodeId))
    .filter((attempt) => attempt.state === "assigned" && !attempt.isRecalled)
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  for (const attempt of unstarted) applying.recallAttempt(attempt);
  return applying.done();
}

function applyResumeCluster(applying: Applying, { clockAt }: ResumeCluster): Outcome {
  const current = currentPause(applying.state);
  if (current === undefined) return applying.done(true);
  const resumedOnClocks = applying.state.featureLevel >= MISS_CAUSE_LEVEL ? clockAt : undefined;
  replaceLast(applying, { ...current, endedAt: applying.at }, resumedOnClocks);
  addEvent(applying, pauseEvent(undefined));
  return applying.done();
}

function replaceLast(applying: Applying, pause: Pause, resumedOnClocks?: number): void {
  const pauses = pausesOf(applying.state).with(-1, pause);
  applying.put(PAUSES, { id: CLUSTER, pauses, resumedOnClocks });
}
