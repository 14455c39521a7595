import type { MeasuredUse } from "../../../proto/gen/nl/v1/jobs.ts";
import { attemptId } from "../../model/ids.ts";
import { peakMemoryOf } from "../../model/usage/measured-use.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";

/** What the job's latest attempt used; undefined until that attempt has ended. */
export function usedBy({ id, run }: Job, view: ClusterView): MeasuredUse | undefined {
  const attempt = run === null ? undefined : view.attempt(attemptId(id, run.attempt));
  if (attempt?.state !== "exited") return undefined;
  return {
    peakMemoryBytes: peakMemoryOf(attempt) ?? undefined,
    cpuTimeMillis: attempt.cpuTimeMillis ?? undefined,
    throttledMillis: attempt.throttledMillis ?? undefined,
  };
}
