import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { indexesOf } from "../../../state/jobs/element-id.ts";
import { retriesOf } from "../../../state/jobs/run-times.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { ownRuns } from "../../../state/lineage/latest-runs.ts";
import { type Remark, remark } from "../../model/run-remarks.ts";
import type { RunResult } from "./run-result.ts";

type AttemptFacts = { readonly retries: number; readonly killed: Remark | undefined };

/** What the record of a finished run keeps of the attempts of the jobs that count. */
export function attemptFacts(view: ClusterView, { state, jobs }: RunResult): AttemptFacts {
  let retries = 0;
  if (state === "running") return { retries, killed: undefined };
  const killedByStep = new Map<string, string>();
  for (const job of jobs.filter((one) => one !== undefined)) {
    for (const task of tasksOf(view, job)) {
      retries += retriesOf(view, task);
      const killed = killedProcessesOf(view, task);
      if (killed !== undefined) killedByStep.set(specOf(job.spec).name, killed);
    }
  }
  const [first, ...rest] = killedByStep;
  const others = rest.map(([step]) => step);
  return { retries, killed: first && { ...remark("killed-processes", ...first), others } };
}

function killedProcessesOf(view: ClusterView, { id, run }: Job): string | undefined {
  // An array can have 100,000 elements, so attempts are looked up only if they can have a note.
  if (run === null || (run.attempt <= 1 && run.detail === "")) return undefined;
  const attempts = view.attemptsOf(id);
  return attempts.findLast((one) => one.killedProcesses)?.killedProcesses;
}

/** The job itself, or the stored elements of an array and of its partial reruns. */
export function tasksOf(view: ClusterView, job: Job, elementsMax = Infinity): readonly Job[] {
  if (specOf(job.spec).array === null) return [job];
  return ownRuns(view, job).jobs.flatMap(({ id, spec }) => {
    const { array } = specOf(spec);
    if (array === null) return [];
    const first = {
      only: array.only.slice(0, elementsMax),
      count: Math.min(array.count, elementsMax),
    };
    return indexesOf(first).flatMap((index) => view.element(id, index) ?? []);
  });
}
