import {
  JobsService,
  ListJobsRequest,
  type ListJobsResponse,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { err } from "../../lib/result.ts";
import type { CallResult } from "../client.ts";
import { rejectIgnoredFilters } from "../legacy/ignored-filters.ts";
import type { UnaryCalls } from "../unary-calls.ts";

/** Fails if the server has not applied every filter. */
export async function listJobs(
  calls: UnaryCalls,
  some: Partial<ListJobsRequest>,
): CallResult<ListJobsResponse> {
  const request = ListJobsRequest.fromPartial(some);
  const answer = await calls.call(JobsService.listJobs, request);
  const rejection = answer.ok ? rejectIgnoredFilters(request, answer.value) : null;
  return rejection === null ? answer : err(rejection);
}
