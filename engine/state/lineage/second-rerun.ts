import type { ClusterView } from "../cluster-state.ts";
import type { Rejection } from "../command.ts";
import type { SubmittedFlow } from "../flows/submitted-flow.ts";
import { lineageOf } from "./find-lineage.ts";

/** The same work would run twice at a time. Apply checks it too, because two requests can race. */
export function rejectSecondRerun(view: ClusterView, { jobs }: SubmittedFlow): Rejection | null {
  for (const { name, rerunOf } of jobs) {
    const [run] = rerunOf === undefined ? [] : lineageOf(view, rerunOf).unfinishedReruns;
    if (run !== undefined) return { kind: "still-rerunning", name, jobId: run.id };
  }
  return null;
}
