import type { AttemptId, JobId } from "../../../../engine/model/ids.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must, type TaskEvent } from "../../checker.ts";
import { isUnconfirmedCancel } from "./unconfirmed-cancel.ts";

const NAME = "keys are exclusive";

/**
 * Of the jobs with a key at most one has a node, and one program runs, in the machines' own truth.
 * A cancellation takes the key back from a personal worker (ADR-0125). Its task then excludes only
 * those on the same node.
 */
export function keysAreExclusive(): Checker {
  const keys = new Map<JobId, string>();
  const holders = new Map<string, JobId>();
  const running = new Map<string, readonly TaskEvent[]>();
  const takenBack = new Set<AttemptId>();
  return {
    name: NAME,
    onJobState: (jobId, state, job) => {
      const key = job === undefined ? undefined : specOf(job.spec).concurrency?.key;
      if (key === undefined) return;
      keys.set(jobId, key);
      const holder = holders.get(key);
      if (state === "assigned") {
        const isFree = holder === undefined || holder === jobId;
        must(isFree, NAME, () => `${jobId} gets a node while ${holder} has the key ${key}`);
        holders.set(key, jobId);
      } else if (state !== "running" && holder === jobId) {
        holders.delete(key);
      }
    },
    onAttemptState: (attemptId, _, view) => {
      const attempt = view.attempt(attemptId);
      const isPersonal = attempt && view.nodes.get(attempt.nodeId)?.owner !== undefined;
      if (isPersonal && isUnconfirmedCancel(view, attemptId)) takenBack.add(attemptId);
    },
    onTaskStarted: (task) => {
      const key = keys.get(task.jobId);
      if (key === undefined) return;
      const others = running.get(key) ?? [];
      const other = others.find(
        (one) => one.nodeId === task.nodeId || !takenBack.has(one.attemptId),
      );
      must(other === undefined, NAME, () => {
        return `${task.attemptId} starts while ${other?.attemptId} runs with the key ${key}`;
      });
      running.set(key, [...others, task]);
    },
    onTaskEnded: ({ jobId }) => {
      const key = keys.get(jobId);
      if (key === undefined) return;
      running.set(key, running.get(key)?.filter((one) => one.jobId !== jobId) ?? []);
    },
  };
}
