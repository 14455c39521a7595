import { ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import type {
  OneJob,
  SelectJobsRequest,
  SelectJobsResponse,
} from "../../../proto/gen/nl/v1/selection.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { cleanLine, clip } from "../../lib/text/clean-text.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { WORDS_MAX } from "../../model/jobs/id-words.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { runInSlices, type Sliced, scanJobs } from "../history/slices.ts";
import type { Handler } from "../operations/handler.ts";
import { readView } from "../pipeline/read.ts";
import { byJobName, type Found, findTarget, isKnownId, type Selecting } from "./find-target.ts";
import { selectedPage } from "./selected-page.ts";
import { targetMessage } from "./target-message.ts";

type Request = SelectJobsRequest & { readonly filter: ListJobsRequest };
type Selected = Result<Omit<SelectJobsResponse, "ageMillis">, NlError>;

/** What a selection means, for every interface. Each job is redacted for the caller. */
export const selectJobs: Handler<"selectJobs"> = async (context, caller, given) => {
  const request = { ...given, filter: given.filter ?? ListJobsRequest.fromPartial({}) };
  const rejection = rejectRequest(request);
  if (rejection !== null) return err(rejection);
  const reading = await readView(context, caller, request.filter.stale);
  if (!reading.ok) return reading;
  const { view, ageMillis } = reading.value;
  const names = possibleNames(view, request);
  const named =
    names.size === 0 ? ok(new Map()) : await runInSlices(context, caller, jobsNamed(view, names));
  if (!named.ok) return named;
  const selected = select({ context, caller, view, named: named.value }, request);
  return selected.ok ? ok({ ...selected.value, ageMillis }) : selected;
};

function rejectRequest({ words, date, filter, oneJob }: Request): NlError | null {
  const count = words.length + (filter.flow === "" ? 0 : 1);
  const invalid = (message: string, hint: string) => nlError("invalid_argument", message, hint);
  if (count > WORDS_MAX) return invalid(`more than ${WORDS_MAX} words`, "send them in parts");
  if (date?.trim() === "") return invalid("--date is empty", "--date 2026-12-01, or --date last");
  if (date !== undefined && count === 0)
    return invalid("--date needs the name of a schedule", "nl schedule ls");
  if (date !== undefined && count > 1)
    return invalid("--date applies to one schedule", "select a step with --name");
  if (words.length > 0 && filter.flow !== "")
    return invalid("ids cannot be combined with --flow", "select a step with --name");
  return oneJob && count !== 1 && (count > 1 || filter.name === "")
    ? invalid("one job needs one word", "give an id or a name")
    : null;
}

function possibleNames(
  view: ClusterView,
  { words, date, filter, oneJob }: Request,
): ReadonlySet<string> {
  const all = date === undefined ? [...words, filter.flow, filter.array] : [filter.array];
  const names = all.filter((word) => word !== "" && !isKnownId(view, word));
  return new Set(oneJob && filter.name !== "" ? [...names, filter.name] : names);
}

function* jobsNamed(view: ClusterView, names: ReadonlySet<string>): Sliced<Selecting["named"]> {
  const found: Job[] = [];
  yield* scanJobs(view, (job) => {
    if (!isElement(job) && names.has(job.spec.name)) found.push(job);
    return true;
  });
  // The state may have changed between two slices.
  return Map.groupBy(
    found.flatMap(({ id }) => view.jobs.get(id) ?? []),
    ({ spec }) => spec.name,
  );
}

function select(selecting: Selecting, request: Request): Selected {
  const { date, filter, oneJob } = request;
  const words = filter.flow === "" ? request.words : [filter.flow];
  if (oneJob && words.length === 0) return ofJobName(selecting, filter, oneJob);
  const isOnly = words.length === 1;
  const find = (word: string): Found => {
    const found = findTarget(selecting, word, date);
    return filter.flow === "" ? found : onlyRun(found, word);
  };
  const found = words.map(find);
  const targets = found.map((one, at) =>
    targetMessage(selecting, one, { word: words[at] ?? "", isOnly, ...(oneJob && { oneJob }) }),
  );
  const [first] = found;
  const run = isOnly && first?.ok && first.value.kind !== "job" ? first.value : undefined;
  if (oneJob || (words.length > 0 && run === undefined))
    return ok({ targets, jobs: [], filter, total: 0 });
  const array = withArrayId(selecting, filter);
  const page = array.ok ? selectedPage(selecting, { ...request, filter: array.value }, run) : array;
  return page.ok ? ok({ ...page.value, targets }) : page;
}

/** A filter's name is that of a job, even if a schedule or a flow has it too. */
function ofJobName(selecting: Selecting, filter: ListJobsRequest, oneJob: OneJob): Selected {
  const { name: word } = filter;
  const found = byJobName(selecting, word);
  if (found === undefined) {
    const message = `no job matches the name ${clip(cleanLine(word), 200)}`;
    return failWith("not_found", message, "to list all jobs: nl ps --all");
  }
  const target = targetMessage(selecting, found, { word, isOnly: true, oneJob });
  return ok({ targets: [target], jobs: [], filter, total: 0 });
}

function onlyRun(found: Found, word: string): Found {
  if (found.ok ? found.value.kind !== "job" : found.error.kind !== "") return found;
  if (!found.ok && found.error.error.code !== "not_found") return found;
  const message = `flow ${clip(cleanLine(word), 200)} not found`;
  return err({ kind: "", error: nlError("not_found", message, "list flows with nl flow ls") });
}

function withArrayId(
  selecting: Selecting,
  filter: ListJobsRequest,
): Result<ListJobsRequest, NlError> {
  if (filter.array === "") return ok(filter);
  const found = findTarget(selecting, filter.array, undefined);
  if (!found.ok) return err(found.error.error);
  const { value } = found;
  const id = value.kind === "job" ? value.job.id : (value.run.flow?.id ?? "");
  const job = selecting.view.jobs.get(id as Job["id"]);
  if (job === undefined || isElement(job) || specOf(job.spec).array === null) {
    const message = `${job ? "job" : "flow"} ${id} is not an array`;
    return failWith("invalid_argument", message, "give its id without --array");
  }
  return ok({ ...filter, array: id, ...(value.isByName && { latestRuns: true }) });
}
