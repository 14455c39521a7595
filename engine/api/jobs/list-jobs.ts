import type {
  Job as JobMessage,
  ListJobsRequest,
  ListJobsResponse,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { Index, JobId } from "../../model/ids.ts";
import { type JobFilter, parseFilter } from "../../model/jobs/job-filter.ts";
import { JOB_STATES } from "../../model/jobs/run-facts.ts";
import type { ClusterView, Job, JobState, Submission } from "../../state/cluster-state.ts";
import { DEAD_LETTER } from "../../state/jobs/dead-letter.ts";
import { newerRun } from "../../state/lineage/latest-runs.ts";
import { stateAt } from "../history/job-times.ts";
import type { Handler, ViewCall } from "../operations/handler.ts";
import { readView } from "../pipeline/read.ts";
import { jobStanding } from "../reruns/job-standing.ts";
import { latestRow } from "../reruns/latest-row.ts";
import { usedBy } from "../usage/used-by.ts";
import { jobMatcher, searchTest } from "./job-matcher.ts";
import { jobListMessage, jobSummaryMessage } from "./job-message.ts";
import { maySeeItems, redactJob } from "./redact-job.ts";
import { whyWaiting } from "./why-waiting.ts";

const PAGE_DEFAULT = 100;
const PAGE_MAX = 1_000;
/** A page is cut here, so that big specs cannot make a huge message. */
const PAGE_BYTES_MAX = 1024 * 1024;
const ROW_BYTES = 256;
/** Rows looked at in one call: a filter that matches little may give a short page and a cursor. */
const SCAN_MAX = 20_000;
/** Each term is compared with each row. */
const SEARCH_LENGTH_MAX = 256;

const STATES: ReadonlySet<string> = new Set(JOB_STATES);

/** Newest first. A page without `nextCursor` is the last one, however short the others were. */
export const listJobs: Handler<"listJobs"> = async (context, caller, request) => {
  const reading = await readView(context, caller, request.stale);
  if (!reading.ok) return reading;
  const { view, ageMillis } = reading.value;
  // The turn lasts until the page has been encoded and sent.
  context.platform.timers.soon(await context.readers.list.take());
  const page = listPage({ context, caller, view }, request);
  if (!page.ok) return page;
  const { owner, withElements, activeAt } = request;
  const repeated = { filtered: true, owner, withElements, activeAt };
  return ok({ ...page.value, index: view.appliedIndex, ageMillis, ...repeated });
};

/** `among` replaces the scan of all jobs. It is newest first. */
export function listPage(
  call: ViewCall,
  request: ListJobsRequest,
  among?: readonly Job[],
): Result<Pick<ListJobsResponse, "jobs" | "nextCursor" | "total">, NlError> {
  const unknown = request.states.find((state) => !STATES.has(state));
  if (unknown !== undefined) return err(unknownState());
  const cursor = parseCursor(request.cursor);
  if (!cursor.ok) return cursor;
  const search = parseSearch(request.search ?? "");
  if (!search.ok) return search;
  const { view } = call;
  const maySee = (job: Job): boolean => maySeeItems(call, job);
  const isSelected = jobMatcher(view, request, maySee);
  const isFound = searchTest(view, search.value, maySee);
  const matches = (job: Job): boolean => isSelected(job) && isFound(job);
  const candidates = among ? after(among, cursor.value) : chosen(view, request, cursor.value);
  const { jobs, nextCursor } = collect(candidates, matches, request);
  const isAll = cursor.value === null && nextCursor === "";
  const total = isAll ? jobs.length : countOf(view, request);
  return ok({ jobs: jobs.map(listedJob(call, request)), nextCursor, total });
}

/** Builds the rows of a list, as the caller may see them. */
export function listedJob(
  { context, caller, view }: ViewCall,
  request: ListJobsRequest,
): (job: Job) => JobMessage {
  const why = whyWaiting(context);
  const { activeAt } = request;
  const row = (job: Job) => {
    if (request.search !== undefined)
      return { ...jobSummaryMessage(job, view), ...latestRow(view, job) };
    const { spec, ...listed } = jobListMessage(job, view);
    const message = {
      ...listed,
      spec: request.withoutItems ? withoutItems(spec) : spec,
      waitingFor: why.inWords(job.id),
      used: usedBy(job, view),
      newerRun: newerRun(view, job)?.id,
      standing: request.withStanding
        ? { ...jobStanding(view, job), keptBy: view.upward.keptBy(view, job) }
        : undefined,
    };
    const then = activeAt === undefined ? null : stateAt(view, job, activeAt);
    return then === null ? message : { ...message, stateThen: then.state, nodeThen: then.nodeId };
  };
  return (job) => redactJob({ caller, view }, job, row(job));
}

const withoutItems = (spec: JobMessage["spec"]): JobMessage["spec"] =>
  spec?.array ? { ...spec, array: { ...spec.array, items: [] } } : spec;

/** Dead letters have their own index; other jobs are scanned. */
function* chosen(
  view: ClusterView,
  { deadLetters, withElements }: ListJobsRequest,
  cursor: Submission | null,
): Iterable<Job> {
  if (!deadLetters || withElements) {
    yield* view.newestFirst(cursor ?? undefined);
    return;
  }
  const jobs = [...view.records(DEAD_LETTER).keys()].flatMap((id) => view.jobs.get(id) ?? []);
  yield* after(jobs.reverse(), cursor);
}

const after = (newestFirst: readonly Job[], cursor: Submission | null): readonly Job[] =>
  newestFirst.slice(newestFirst.findIndex(({ id }) => id === cursor?.id) + 1);

function collect(
  candidates: Iterable<Job>,
  matches: (job: Job) => boolean,
  request: ListJobsRequest,
): { readonly jobs: readonly Job[]; readonly nextCursor: string } {
  const limit = Math.min(request.limit || PAGE_DEFAULT, PAGE_MAX);
  const jobs: Job[] = [];
  let bytes = 0;
  let scanned = 0;
  let last: Job | null = null;
  for (const job of candidates) {
    // Submission times are monotonic, so all following jobs are older.
    const isOlder = job.submittedAt < request.submittedSince;
    if (isOlder && !request.deadLetters) break;
    const isFull = jobs.length >= limit || bytes >= PAGE_BYTES_MAX || scanned >= SCAN_MAX;
    if (isFull && last !== null) return { jobs, nextCursor: formatCursor(last) };
    scanned += 1;
    last = job;
    if (isOlder || !matches(job)) continue;
    jobs.push(job);
    bytes += job.spec.bytes.length + ROW_BYTES;
  }
  return { jobs, nextCursor: "" };
}

/** Counts the jobs in these states. Returns 0 ("not counted") for a filter without an index. */
function countOf(view: ClusterView, request: ListJobsRequest): number {
  const { nodeId, name, labels, flow, array, command, deadLetters } = request;
  if (nodeId + name + flow + array + command !== "" || labels.length > 0) return 0;
  if (request.submittedSince > 0 || request.submittedBefore > 0) return 0;
  if (
    request.activeAt !== undefined ||
    request.latestRuns ||
    request.owner ||
    request.schedule ||
    request.withElements ||
    request.search
  )
    return 0;
  if (deadLetters) return request.states.length === 0 ? view.records(DEAD_LETTER).size : 0;
  let total = 0;
  // An array counts as one job, as in the list.
  for (const state of request.states.length === 0 ? STATES : new Set(request.states)) {
    total += view.counts[state as JobState] - view.elementCounts[state as JobState];
  }
  return total;
}

/** The cursor is the last job of the previous page. */
export const formatCursor = (job: {
  readonly submittedIndex: number;
  readonly id: string;
}): string => `${job.submittedIndex}.${job.id}`;

function parseSearch(text: string): Result<JobFilter | null, NlError> {
  if (text === "") return ok(null);
  const isLong = text.length > SEARCH_LENGTH_MAX;
  const parsed = isLong
    ? err(`the filter exceeds ${SEARCH_LENGTH_MAX} characters`)
    : parseFilter(text);
  return parsed.ok ? parsed : failWith("invalid_argument", parsed.error, "nl help terminal-ui");
}

function parseCursor(text: string): Result<Submission | null, NlError> {
  if (text === "") return ok(null);
  const [, index, id] = /^(\d{1,16})\.([0-9a-z]{12})$/.exec(text) ?? [];
  if (index === undefined || id === undefined) {
    return err(notACursor());
  }
  return ok({ submittedIndex: Number(index) as Index, id: id as JobId });
}

export const notACursor = (): NlError =>
  nlError("invalid_argument", "invalid cursor", "use the cursor returned with the previous page");

const unknownState = (): NlError =>
  nlError("invalid_argument", "unknown job state", `use one of ${[...STATES].join(", ")}`);
