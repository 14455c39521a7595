import type { Job } from "../../engine/client/client.ts";
import { incompleteWork, outOfDateWork } from "../../engine/model/jobs/incomplete-work.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { type NamedRun, runName } from "../schedules/named-run.ts";
import type { ResultArgs } from "./result.ts";

const COMPLETED_ONLY = "to read only the completed jobs, add --state completed";

/** For a filter. `run` is the one that it selects, and `--state` or an id chooses any work. */
export function rejectIncompleteBatch(
  jobs: readonly Job[],
  run: NamedRun | null,
  args: ResultArgs,
): void {
  const { array } = args;
  if (args.state !== undefined || (array && jobs[0]?.array.startsWith(array))) return;
  if (run && !run.isByName) return;
  if (run && run.flow.state !== "completed")
    throw new NlFailure(incompleteWork(runName(run.flow), run.flow.state, COMPLETED_ONLY));
  const failed = jobs.find(({ state }) => state === "failed" || state === "cancelled");
  if (failed) throw new NlFailure(incompleteWork(`job ${failed.id}`, failed.state, COMPLETED_ONLY));
  const stale = jobs.find(({ standing }) => standing?.outOfDate)?.standing;
  if (stale)
    throw new NlFailure(outOfDateWork(stale, "to read them anyway, add --state completed"));
}
