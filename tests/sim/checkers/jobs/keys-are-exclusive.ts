import type { JobId } from "../../../../engine/model/ids.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must, type TaskEvent } from "../../checker.ts";

const NAME = "keys are exclusive";

/** Of the jobs with a key at most one has a node, and one program runs, in the machines' own truth. */
export function keysAreExclusive(): Checker {
  const keys = new Map<JobId, string>();
  const holders = new Map<string, JobId>();
  const running = new Map<string, TaskEvent>();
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
    onTaskStarted: (task) => {
      const key = keys.get(task.jobId);
      if (key === undefined) return;
      const other = running.get(key);
      must(other === undefined, NAME, () => {
        return `${task.attemptId} starts while ${other?.attemptId} runs with the key ${key}`;
      });
      running.set(key, task);
    },
    onTaskEnded: ({ jobId }) => {
      const key = keys.get(jobId);
      if (key !== undefined) running.delete(key);
    },
  };
}
