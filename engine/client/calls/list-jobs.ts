import {
  JobsService,
  ListJobsRequest,
  type ListJobsResponse,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { failWith } from "../../model/error-code.ts";
import type { CallResult } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";

/**
 * Fails if an older server ignored filters that it does not support, and so returned too many jobs.
 */
export async function listJobs(
  calls: UnaryCalls,
  some: Partial<ListJobsRequest>,
): CallResult<ListJobsResponse> {
  const request = ListJobsRequest.fromPartial(some);
  const answer = await calls.call(JobsService.listJobs, request);
  if (!answer.ok) return answer;
  const { filtered, activeAt, owner } = answer.value;
  const isRepeated = activeAt === request.activeAt && owner === request.owner;
  if ((filtered || !isNewer(request)) && isRepeated) return answer;
  return failWith(
    "refused",
    "the node runs an older nl that does not support these filters",
    "upgrade that node: nl help upgrades",
  );
}

const isNewer = (request: ListJobsRequest): boolean => {
  const { name, labels, flow, array, command, deadLetters } = request;
  const hasFilter = name.includes("*") || labels.length > 0 || flow + array + command !== "";
  return hasFilter || request.submittedSince > 0 || request.submittedBefore > 0 || deadLetters;
};
