import type { Applying } from "../../state/applying.ts";
import type { SpecRecord } from "../../state/cluster-state.ts";
import type { SubmittedJob } from "../../state/command.ts";
import { repeatedJob } from "../../state/lineage/find-lineage.ts";
import type { StoredJob } from "../../state/store/state-store.ts";
import type { JoinedRun } from "../../state/upward-calls.ts";
import { jobAhead } from "./delivery-turns.ts";
import { anchorOfJob } from "./run-anchor.ts";

/** What a new job takes from the starting run, or from the job that it reruns. */
export function joinRun(applying: Applying, submitted: SubmittedJob, spec: SpecRecord): JoinedRun {
  const { state, principal, index: submittedIndex } = applying;
  const anchor = anchorOfJob(applying, spec);
  const origin = runFields(applying, submitted);
  const awaitsTurn =
    origin.runCause === "webhook" &&
    submitted.rerunOf === undefined &&
    jobAhead(state, { ...origin, spec, principal, submittedIndex }) !== undefined;
  return { fields: anchor ? { ...origin, anchor } : origin, awaitsTurn };
}

function runFields(
  { run, state }: Applying,
  { jobId, rerunOf }: SubmittedJob,
): Pick<StoredJob, "scheduled" | "runCause" | "hasOwnValues"> {
  const earlier = repeatedJob(state, rerunOf);
  const runCause = run?.cause ?? earlier?.runCause;
  const hasOwnValues = run?.hasOwnValues ?? earlier?.hasOwnValues;
  const origin = { ...(runCause && { runCause }), ...(hasOwnValues && { hasOwnValues }) };
  if (run === null) return { scheduled: earlier?.scheduled ?? null, ...origin };
  const { cause: _, hasOwnValues: __, anchor: ___, ...link } = run;
  const step = earlier?.scheduled?.step ?? jobId;
  return { scheduled: { ...link, step }, ...origin };
}
