import type {
  JobInfo,
  ListJobsRequest,
  ListJobsResponse,
} from "../../../../proto/gen/compat/nomad_lite.ts";
import {
  type Job,
  JobsService,
  ListJobsRequest as ListRequest,
} from "../../../../proto/gen/nl/v1/jobs.ts";
import { ok, type Result } from "../../../lib/result.ts";
import type { NlError } from "../../../model/error-code.ts";
import { formatCursor } from "../../jobs/list-jobs.ts";
import { type CompatCall, callApi, callForNumbers } from "../call-api.ts";
import { commandLine, jobInfo, statesOf } from "./job-info.ts";

const PAGE_DEFAULT = 100;
const PAGE_MAX = 1_000;
/** A filter that matches little gives a short page and a token, not a long wait. */
const PAGES_READ_MAX = 20;
const PAGE_MILLIS_MAX = 30_000;

/** Newest first. */
export async function listJobs(
  compatCall: CompatCall,
  request: ListJobsRequest,
): Promise<Result<ListJobsResponse, NlError>> {
  const numbers = await callForNumbers(compatCall);
  if (!numbers.ok) return numbers;
  const { workerIdFilter } = request;
  const nodeId = workerIdFilter === 0 ? "" : numbers.value.named(workerIdFilter);
  if (nodeId === undefined) return ok({ jobs: [], nextPageToken: "", totalCount: 0 });
  const page = await collect(compatCall, request, nodeId);
  if (!page.ok) return page;
  const { jobs, nextPageToken, total } = page.value;
  const isAll = isPlain(request) && nodeId === "";
  return ok({
    jobs: jobs.map((job) => jobInfo(job, numbers.value)),
    nextPageToken,
    // For a filter that nl keeps no count for, this is the number of matches seen so far.
    totalCount: isAll ? total : jobs.length,
  });
}

/** Streams all current jobs, one page at a time. */
export async function* streamJobs(
  compatCall: CompatCall,
  request: Partial<ListJobsRequest>,
): AsyncGenerator<Result<JobInfo, NlError>> {
  const { clock } = compatCall.platform;
  let pageToken = "";
  do {
    // Each page gets a new deadline: a slow reader may take longer than one call.
    const deadlineMillis = clock.monotonicMillis() + PAGE_MILLIS_MAX;
    const inTime = { ...compatCall, caller: { ...compatCall.caller, deadlineMillis } };
    const page = await listJobs(inTime, { ...ALL, ...request, pageToken });
    if (!page.ok) return yield page;
    for (const job of page.value.jobs) yield ok(job);
    pageToken = page.value.nextPageToken;
  } while (pageToken !== "");
}

const ALL: ListJobsRequest = {
  pageSize: PAGE_MAX,
  pageToken: "",
  statusFilter: 0,
  workerIdFilter: 0,
  commandFilter: "",
  createdAfterMs: 0,
  createdBeforeMs: 0,
};

type Page = {
  readonly jobs: readonly Job[];
  readonly nextPageToken: string;
  readonly total: number;
};

async function collect(
  compatCall: CompatCall,
  request: ListJobsRequest,
  nodeId: string,
): Promise<Result<Page, NlError>> {
  const size = Math.min(request.pageSize || PAGE_DEFAULT, PAGE_MAX);
  const limit = isPlain(request) ? size : PAGE_MAX;
  const states = statesOf(request.statusFilter);
  const found: Job[] = [];
  let cursor = request.pageToken;
  let total = 0;
  for (let read = 0; read < PAGES_READ_MAX; read++) {
    const asked = ListRequest.fromPartial({ states, nodeId, limit, cursor });
    const page = await callApi(compatCall, JobsService.listJobs, asked);
    if (!page.ok) return page;
    total = page.value.total;
    found.push(...page.value.jobs.filter((job) => matches(request, job)));
    cursor = page.value.nextCursor;
    if (cursor === "" || found.length >= size) break;
  }
  const jobs = found.slice(0, size);
  const last = jobs.at(-1);
  // Matches beyond this page start the next one.
  const isCut = found.length > size && last !== undefined;
  return ok({ jobs, nextPageToken: isCut ? formatCursor(last) : cursor, total });
}

/** True if nl's own job list supports every filter in the request. */
const isPlain = (request: ListJobsRequest): boolean =>
  request.commandFilter === "" && request.createdAfterMs === 0 && request.createdBeforeMs === 0;

const matches = (request: ListJobsRequest, job: Job): boolean =>
  commandLine(job).includes(request.commandFilter) &&
  job.submittedAt >= request.createdAfterMs &&
  (request.createdBeforeMs === 0 || job.submittedAt <= request.createdBeforeMs);
