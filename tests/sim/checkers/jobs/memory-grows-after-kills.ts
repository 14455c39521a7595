import type { JobId } from "../../../../engine/model/ids.ts";
import type { Attempt, ClusterView, Job } from "../../../../engine/state/cluster-state.ts";
import { specOf } from "../../../../engine/state/jobs/spec-of.ts";
import { type Checker, must } from "../../checker.ts";

const NAME = "memory grows after kills";

/**
 * An attempt has twice the memory of the one before, within the maximum and the largest node,
 * exactly if that one ran out of memory, and such a kill uses up no retry. An element starts with
 * the largest size at which an earlier one completed. O(attempts of the job)
 */
export function memoryGrowsAfterKills(): Checker {
  const worked = new Map<JobId | "", number>();
  const onAssigned = (attempt: Attempt, job: Job, view: ClusterView): void => {
    const { resources, submittedMemoryBytes } = specOf(job.spec);
    const before = view.attemptsOf(job.id).find(({ number }) => number === attempt.number - 1);
    const first =
      worked.get(job.links?.array ?? "") ?? (submittedMemoryBytes || resources.memoryBytes);
    const expected = before === undefined ? first : sizeAfter(before, job, view);
    must(attempt.memoryBytes === expected, NAME, () => {
      return `${attempt.id} has ${attempt.memoryBytes} bytes instead of ${expected}`;
    });
    const isGrown = expected > (before?.memoryBytes ?? expected);
    must(isGrown === (attempt.cause === "out-of-memory"), NAME, () => {
      return `${attempt.id} has the cause ${attempt.cause}`;
    });
  };
  const onExited = (attempt: Attempt, job: Job, view: ClusterView): void => {
    const size = attempt.memoryBytes ?? 0;
    const array = job.links?.array ?? "";
    if (array !== "" && attempt.end === "exited" && attempt.exitCode === 0) {
      worked.set(array, Math.max(size, worked.get(array) ?? 0));
    }
    if (sizeAfter(attempt, job, view) === size) return;
    // The workload's programs fail for another reason only once they have enough memory.
    const later = view.attemptsOf(job.id).at(-1)?.id !== attempt.id;
    must(later || (job.run?.failures === 0 && job.state !== "failed"), NAME, () => {
      return `the kill of ${attempt.id} was charged to its job`;
    });
  };
  return {
    name: NAME,
    onAttemptState: (attemptId, state, view) => {
      const attempt = view.attempt(attemptId);
      const job = attempt && view.jobs.get(attempt.jobId);
      if (attempt === undefined || !job?.spec.hasMemoryMax) return;
      if (state === "assigned") onAssigned(attempt, job, view);
      if (state === "exited") onExited(attempt, job, view);
    },
  };
}

function sizeAfter({ memoryBytes, end }: Attempt, job: Job, view: ClusterView): number {
  const size = memoryBytes ?? 0;
  if (end !== "oom-killed") return size;
  const largest = Math.max(...[...view.nodes.values()].map((node) => node.memoryBytes));
  return Math.min(size * 2, specOf(job.spec).resources.memoryMaxBytes ?? 0, largest);
}
