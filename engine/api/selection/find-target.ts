import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { GetRunResponse } from "../../../proto/gen/nl/v1/schedules.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { cleanLine, clip } from "../../lib/text/clean-text.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { isJobId } from "../../model/ids.ts";
import { mayBeId } from "../../model/jobs/id-words.ts";
import { describeLatestRun, describeRun } from "../../schedules/api-reports.ts";
import { SCHEDULE } from "../../schedules/state-reads.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { DELETED_FLOW, type Flow, flowById, flowsWhere } from "../../state/flows/flow.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { originalFlow } from "../../state/lineage/latest-runs.ts";
import { isOwner } from "../access/as-owner.ts";
import { describeFlow, findFlowOrTombstone, namedFlow } from "../flows/flows.ts";
import { resolveJob } from "../jobs/resolve-job.ts";
import type { ViewCall } from "../operations/handler.ts";
import { sharedFor } from "../pipeline/caller.ts";
import { latestRunFilter } from "../reruns/latest-run-filter.ts";

export type Selecting = ViewCall & {
  /** The jobs that have one of the request's words as their name, newest first. */
  readonly named: ReadonlyMap<string, readonly Job[]>;
};

export type FoundJob = { readonly kind: "job"; readonly isByName: boolean; readonly job: Job };

export type FoundRun = {
  readonly kind: "flow" | "schedule";
  readonly isByName: boolean;
  readonly run: GetRunResponse;
};

/** `isId`: the word names nothing else, so a call that takes ids may know more about it. */
export type Unfound = {
  readonly kind: "" | "schedule";
  readonly error: NlError;
  readonly isId?: boolean;
};

export type Found = Result<FoundJob | FoundRun, Unfound>;

type Submitted = { readonly id: string; readonly submittedAt: number; readonly principal: string };

/**
 * A word is an id, else a schedule's latest run, else a flow, else the name of a job, else the
 * start of an id (ADR-0200). With a date, it is a schedule.
 */
export function findTarget(selecting: Selecting, word: string, date: string | undefined): Found {
  if (date !== undefined) return ofSchedule(describeRun(selecting, { name: word, date }));
  if (isKnownId(selecting.view, word)) return byId(selecting, word);
  return (
    bySchedule(selecting, word) ??
    byFlowName(selecting, word) ??
    byJobName(selecting, word) ??
    byId(selecting, word)
  );
}

export const isKnownId = (view: ClusterView, word: string): boolean =>
  isJobId(word) &&
  (view.jobs.has(word) ||
    view.expired(word) !== undefined ||
    flowById(view, word) !== undefined ||
    view.records(DELETED_FLOW).has(word));

const ofSchedule = (run: Result<GetRunResponse, NlError>): Found =>
  run.ok
    ? ok({ kind: "schedule", isByName: true, run: run.value })
    : err({ kind: "schedule", error: run.error });

function ofFlow(selecting: Selecting, flow: Flow, isByName: boolean): Found {
  const described = describeFlow(selecting, flow);
  const run = { ...GetRunResponse.fromPartial({ hasFlow: true }), ...described };
  return ok({ kind: "flow", isByName, run });
}

/** A removed schedule keeps its name only while it has a run to show, and nothing newer takes it. */
function bySchedule(selecting: Selecting, name: string): Found | undefined {
  const { view, caller } = selecting;
  const schedule = view.records(SCHEDULE).get(name);
  const run = describeLatestRun(selecting, name);
  if (!run.ok) return schedule && ofSchedule(run);
  const { submittedAt = 0, principal = "" } = run.value.flow ?? {};
  // The steps of other schedules would otherwise take the name anew with each of their runs.
  const others = [
    ...(selecting.named.get(name) ?? []).filter(({ scheduled }) => !scheduled),
    ...flowsWhere(view, (flow) => flow.name === name).filter((flow) => !flow.schedule),
  ];
  const isShared = schedule && sharedFor(caller, JobsService.readOutput.path, schedule);
  const rival = namesake(selecting, { submittedAt, principal, isShared: !!isShared }, others);
  if (rival === undefined) return ofSchedule(run);
  const hint = `use the id ${rival.id}, or --date last for the schedule`;
  return schedule && ambiguous(`${name} is a schedule, and ${alsoNamed(view, rival)}`, hint);
}

function byFlowName(selecting: Selecting, name: string): Found | undefined {
  const { view, caller, named } = selecting;
  const flow = namedFlow(view, caller, name);
  if (flow === undefined) return undefined;
  const isOutside = (job: Job): boolean => flowById(view, originalFlow(view, job))?.name !== name;
  const others = (named.get(name) ?? []).filter((job) => !job.scheduled && isOutside(job));
  const rival = namesake(selecting, flow, others);
  if (rival === undefined) return ofFlow(selecting, flow, true);
  const message = `${cleanLine(name)} is flow ${flow.id}, and ${alsoNamed(view, rival)}`;
  return ambiguous(message, "use one of these ids");
}

/**
 * Only the caller and the owner can make a name ambiguous, or any user could disable it. The run of
 * a stranger does not replace the caller's earlier work, or any user could take its name.
 */
function namesake(
  { caller }: Selecting,
  run: Omit<Submitted, "id"> & { readonly isShared?: boolean },
  others: readonly Submitted[],
): Submitted | undefined {
  const isForeign = !isOwner(caller, run) && !run.isShared;
  return others.find((one) =>
    one.submittedAt > run.submittedAt
      ? isOwner(caller, one) || mayAccess(one, run)
      : isForeign && isOwner(caller, one),
  );
}

const alsoNamed = (view: ClusterView, { id }: Submitted): string =>
  `${flowById(view, id) ? "flow" : "job"} ${id} has that name too`;

/**
 * The caller's jobs hide those of other users, and an unfinished job hides those that have
 * finished. A job and its reruns count as one.
 */
export function byJobName({ view, caller, named }: Selecting, name: string): Found | undefined {
  const all = named.get(name) ?? [];
  const own = all.filter((job) => isOwner(caller, job));
  const jobs = own.length > 0 ? own : all;
  const isLatest = latestRunFilter(view, { flow: "", array: "", states: [] });
  const latest = (some: readonly Job[]) => some.values().filter(isLatest).take(2).toArray();
  const live = latest(jobs.filter((job) => !isJobFinished(job)));
  const [job, other] = live.length > 0 ? live : latest(jobs);
  if (job === undefined) return undefined;
  if (other === undefined) return ok({ kind: "job", isByName: true, job });
  const hint = job.scheduled
    ? `use an id, or name the run: ${job.scheduled.schedule} --name ${cleanLine(name)}`
    : "use a full id, or --name if the command has that flag";
  return ambiguous(`several jobs are named ${cleanLine(name)}: ${job.id}, ${other.id}, …`, hint);
}

function byId(selecting: Selecting, word: string): Found {
  const { view, caller } = selecting;
  if (!mayBeId(word)) return err({ kind: "", error: noSuchName(word) });
  const job = resolveJob(view, word);
  if (job.ok && isJobId(word)) return ok({ kind: "job", isByName: false, job: job.value });
  const flow = findFlowOrTombstone(view, caller, word);
  if (job.ok && flow.ok) {
    const message = `both job ${job.value.id} and flow ${flow.value.id} start with ${word}`;
    return ambiguous(message, "use a longer prefix");
  }
  if (job.ok) return ok({ kind: "job", isByName: false, job: job.value });
  if (job.error.code !== "not_found") return err({ kind: "", error: job.error, isId: true });
  if (flow.ok) return ofFlow(selecting, flow.value, false);
  if (flow.error.code !== "not_found") return err({ kind: "", error: flow.error });
  return err({ kind: "", error: job.error, isId: true });
}

const ambiguous = (message: string, hint: string): Found =>
  err({ kind: "", error: nlError("ambiguous_id", message, hint) });

function noSuchName(word: string): NlError {
  const text = clip(cleanLine(word), 200);
  if (word === "") return nlError("invalid_argument", "the id or name is empty", "nl ps --all");
  return word.includes("*")
    ? nlError("invalid_argument", `"${text}" is a pattern`, `to match names: --name "${text}"`)
    : nlError(
        "not_found",
        `no job, flow or schedule matches the name or id prefix ${text}`,
        "to list them: nl ps --all, nl flow ls or nl schedule ls",
      );
}
