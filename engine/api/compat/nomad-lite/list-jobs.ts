import { type JobInfo, ListJobsRequest } from "../../../../proto/gen/compat/nomad_lite.ts";
import {
  type Job,
  JobsService,
  ListJobsRequest as ListRequest,
} from "../../../../proto/gen/nl/v1/jobs.ts";
import { ok, type Result } from "../../../lib/result.ts";
import type { NlError } from "../../../model/error-code.ts";
import { formatCursor } from "../../jobs/list-jobs.ts";
import {
  type CompatCall,
  callForNumbers,
  callNativeApi,
  type NomadHandler,
  withTimeout,
} from "../call-api.ts";
import { commandLine, jobInfo, statesOf } from "./job-info.ts";

const PAGE_DEFAULT = 100;
const PAGE_MAX = 1_000;
/** A filter that matches little gives a short page and a token, not a long wait. */
const PAGES_READ_MAX = 20;
const PAGE_MILLIS_MAX = 30_000;

/** Newest first. */
export const listNomadJobs: NomadHandler<"listJobs"> = async (compatCall, request) => {
  const numbers = await callForNumbers(compatCall);
  if (!numbers.ok) return numbers;
  const { workerIdFilter } = request;
  const nodeId = workerIdFilter === 0 ? "" : numbers.value.named(workerIdFilter);
  if (nodeId === undefined) return ok({ jobs: [], nextPageToken: "", totalCount: 0 });
  const page = await collect(compatCall, request, nodeId);
  if (!page.ok) return page;
  const { jobs, nextPageToken, total } = page.value;
  return ok({
    jobs: jobs.map((job) => jobInfo(job, numbers.value)),
    nextPageToken,
    totalCount: total,
  });
};

/** Streams all current jobs, one page at a time. */
export async function* streamJobs(
  compatCall: CompatCall,
  request: Partial<ListJobsRequest>,
): AsyncGenerator<Result<JobInfo, NlError>> {
  let pageToken = "";
  do {
    // Each page gets a new deadline: a slow reader may take longer than one call.
    const inTime = withTimeout(compatCall, PAGE_MILLIS_MAX);
    const all = ListJobsRequest.create({ pageSize: PAGE_MAX });
    const page = await listNomadJobs(inTime, { ...all, ...request, pageToken });
    if (!page.ok) return yield page;
    for (const job of page.value.jobs) yield ok(job);
    pageToken = page.value.nextPageToken;
  } while (pageToken !== "");
}

type Page = {
  readonly jobs: readonly Job[];
  readonly nextPageToken: string;
  readonly total: number;
};

/**
 * nl counts jobs only by state. For any other filter, the first page reads on to count the matches,
 * and the page token carries that count.
 */
async function collect(
  compatCall: CompatCall,
  request: ListJobsRequest,
  nodeId: string,
): Promise<Result<Page, NlError>> {
  const size = Math.min(request.pageSize || PAGE_DEFAULT, PAGE_MAX);
  const [cursor = "", counted] = request.pageToken.split("~");
  const filters = { ...filtersOf(request), nodeId, cursor };
  const { commandFilter } = request;
  if (nodeId + commandFilter === "" && filters.submittedSince + filters.submittedBefore === 0) {
    return scan(compatCall, { ...filters, limit: size }, { commandFilter, size, mustCount: false });
  }
  const wanted = { commandFilter, size, mustCount: counted === undefined };
  const page = await scan(compatCall, { ...filters, limit: PAGE_MAX }, wanted);
  if (!page.ok) return page;
  const { jobs, nextPageToken, matchCount } = page.value;
  const total = Number(counted) || matchCount;
  return ok({ jobs, nextPageToken: nextPageToken && `${nextPageToken}~${total}`, total });
}

/** nomad-lite's time bounds are inclusive, and may be negative. */
const filtersOf = ({ statusFilter, createdAfterMs, createdBeforeMs }: ListJobsRequest) => ({
  states: statesOf(statusFilter),
  submittedSince: Math.max(createdAfterMs, 0),
  submittedBefore: createdBeforeMs === 0 ? 0 : Math.max(createdBeforeMs + 1, 1),
});

type Wanted = {
  readonly commandFilter: string;
  readonly size: number;
  /** Whether to keep reading after the page is full. */
  readonly mustCount: boolean;
};

async function scan(
  compatCall: CompatCall,
  first: Partial<ListRequest>,
  { commandFilter, size, mustCount }: Wanted,
): Promise<Result<Page & { readonly matchCount: number }, NlError>> {
  const jobs: Job[] = [];
  let [cursor, matchCount, total] = [first.cursor ?? "", 0, 0];
  for (let read = 0; read < PAGES_READ_MAX; read++) {
    const request = ListRequest.fromPartial({ ...first, cursor });
    const page = await callNativeApi(compatCall, JobsService.listJobs, request);
    if (!page.ok) return page;
    const matching = page.value.jobs.filter((job) => hasCommand(job, commandFilter));
    jobs.push(...matching.slice(0, size - jobs.length));
    matchCount += matching.length;
    total = page.value.total;
    cursor = page.value.nextCursor;
    if (cursor === "" || (matchCount >= size && !mustCount)) break;
  }
  const last = jobs.at(-1);
  // Matches beyond this page start the next one.
  const isCut = matchCount > size && last !== undefined;
  return ok({ jobs, nextPageToken: isCut ? formatCursor(last) : cursor, total, matchCount });
}

const hasCommand = (job: Job, text: string): boolean =>
  commandLine(job).toLowerCase().includes(text.toLowerCase());
