import { FlowsService } from "../../../proto/gen/nl/v1/flows.ts";
import { JobsService, ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { GetRunResponse } from "../../../proto/gen/nl/v1/schedules.ts";
import {
  SelectedJob,
  SelectionService,
  SelectJobsRequest,
  SelectJobsResponse,
  Target,
} from "../../../proto/gen/nl/v1/selection.ts";
import { err, ok } from "../../lib/result.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { nlError } from "../../model/error-code.ts";
import { isJobId } from "../../model/ids.ts";
import { mayBeId } from "../../model/jobs/id-words.ts";
import type { CallResult, Selector } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";

/**
 * A server either has this call or rejects it, so the feature level is not read first. During a
 * rolling upgrade, another server may look up what this one cannot.
 */
export async function selectJobs(
  calls: UnaryCalls,
  selector: Selector,
): CallResult<SelectJobsResponse> {
  const request = SelectJobsRequest.fromPartial({ filter: {}, ...selector });
  const selected = await calls.call(SelectionService.selectJobs, request, { level: 0 });
  if (selected.ok || selected.error.code !== "refused") return selected;
  const found = await byIds(calls, request);
  const failures = found.ok ? found.value.targets.map(({ failure }) => failure) : [found.error];
  if (!failures.some((failure) => failure?.code === "refused")) return found;
  return (await calls.readElsewhere(SelectionService.selectJobs, request)) ?? found;
}

const needsUpgrade = (what: string) =>
  nlError(
    "refused",
    `the server runs an older nl, which cannot ${what}`,
    "use an id (nl ps --all lists them), or upgrade the cluster: nl help upgrades",
  );

/** What a server of 1.6.0 can select: ids, and filters that need no names and no reruns. */
async function byIds(
  calls: UnaryCalls,
  request: SelectJobsRequest,
): CallResult<SelectJobsResponse> {
  const { date, oneJob, filter = ListJobsRequest.fromPartial({}) } = request;
  const words = filter.flow === "" ? request.words : [filter.flow];
  const name = oneJob && words.length === 0 ? filter.name : filter.array;
  if (date !== undefined) return err(needsUpgrade("find the run for a date"));
  if (name !== "" && !isJobId(name)) return err(noName(name));
  const targets = await Promise.all(words.map((word) => targetOfId(calls, word, filter.stale)));
  const flow = onlyFlow(targets);
  if (oneJob && flow !== "") return err(needsUpgrade("find the step of a flow"));
  if (words.length > 0 && flow === "")
    return ok(SelectJobsResponse.fromPartial({ targets, filter }));
  const page = await listedPage(calls, request, { ...filter, flow });
  return page.ok ? ok({ ...page.value, targets }) : page;
}

const onlyFlow = ([target, other]: readonly Target[]): string =>
  target?.kind === "flow" && other === undefined ? target.id : "";

async function listedPage(
  calls: UnaryCalls,
  { words, defaultStates, marksReplaced }: SelectJobsRequest,
  given: ListJobsRequest,
): CallResult<SelectJobsResponse> {
  const states = given.states.length > 0 ? given.states : defaultStates;
  const filter = { ...given, states, latestRuns: given.latestRuns ?? words.length > 0 };
  const page = await calls.call(JobsService.listJobs, filter);
  if (!page.ok) return page;
  const { jobs, nextCursor: cursor, total, ageMillis } = page.value;
  if (marksReplaced && !filter.latestRuns && jobs.some(({ newerRun }) => newerRun))
    return err(needsUpgrade("leave out the jobs that reruns have replaced"));
  const rows = jobs.map((job) => ({ ...SelectedJob.fromPartial({}), job }));
  const next = cursor === "" ? undefined : { ...filter, cursor };
  return ok({ targets: [], jobs: rows, filter, next, total, ageMillis });
}

const noName = (word: string) => needsUpgrade(`look up the name ${cleanLine(word)}`);

async function targetOfId(calls: UnaryCalls, word: string, stale: boolean): Promise<Target> {
  const empty = Target.fromPartial({ word });
  if (!mayBeId(word)) return { ...empty, failure: noName(word) };
  const found = await calls.call(JobsService.getJob, { jobId: word, stale });
  if (found.ok) return { ...empty, ...jobFields(word, found.value.job) };
  if (found.error.code !== "not_found") return { ...empty, id: word, failure: found.error };
  const described = await calls.call(FlowsService.getFlow, { flow: word, stale });
  if (described.ok && described.value.flow?.id.startsWith(word)) {
    const { id, state } = described.value.flow;
    const run = { ...GetRunResponse.fromPartial({ hasFlow: true }), ...described.value };
    return { ...empty, kind: "flow", id, state, run };
  }
  if (!described.ok && described.error.code !== "not_found")
    return { ...empty, failure: described.error };
  const isId = word.length >= 12;
  return isId ? { ...empty, id: word, failure: found.error } : { ...empty, failure: noName(word) };
}

function jobFields(word: string, job: Target["job"]): Partial<Target> {
  const { id = word, state = "", finishedAt = 0, elements, spec, standing } = job ?? {};
  const unfinishedIds = finishedAt ? [] : [id];
  const flowId = standing?.flowId ?? "";
  const hasOtherElements = Boolean(elements?.completed || spec?.array?.only.length);
  const actions = {
    id,
    cancelIds: unfinishedIds,
    rerunId: id,
    keepsElements: state !== "completed" && hasOtherElements,
    flowId,
    continuesRun: flowId !== "" && state === "failed",
  };
  return { kind: "job", id, state, job, wholeJobId: id, wholeState: state, unfinishedIds, actions };
}
