import type { Job } from "../../engine/client/client.ts";
import { incompleteWork, outOfDateWork } from "../../engine/model/jobs/incomplete-work.ts";
import type { Invocation } from "../cli/invocation.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { type NamedRun, runName } from "../schedules/named-run.ts";

const COMPLETED_ONLY = "to read only the completed jobs, add --state completed";

/** For a filter. `run` is the one that it selects, and `--state` or an id chooses any work. */
export function rejectIncompleteBatch(
  jobs: readonly Job[],
  run: NamedRun | null,
  invocation: Invocation,
): void {
  const array = invocation.text("array");
  if (invocation.isGiven("state") || (array && jobs[0]?.array.startsWith(array))) return;
  if (run && !run.isByName) return;
  if (run && run.flow.state !== "completed")
    throw new NlFailure(incompleteWork(runName(run.flow), run.flow.state, COMPLETED_ONLY));
  const failed = jobs.find(({ state }) => state === "failed" || state === "cancelled");
  if (failed) throw new NlFailure(incompleteWork(`job ${failed.id}`, failed.state, COMPLETED_ONLY));
  const stale = jobs.find(({ standing }) => standing?.outOfDate)?.standing;
  if (stale)
    throw new NlFailure(outOfDateWork(stale, "to read them anyway, add --state completed"));
}
