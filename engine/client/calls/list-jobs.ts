import {
  JobsService,
  ListJobsRequest,
  type ListJobsResponse,
} from "../../../proto/gen/nl/v1/jobs.ts";
import { err } from "../../lib/result.ts";
import { nlError } from "../../model/error-code.ts";
import type { Answer } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";

/** An older server leaves out what it does not know of a selection: its answer has too many jobs. */
export async function listJobs(
  calls: UnaryCalls,
  some: Partial<ListJobsRequest>,
): Answer<ListJobsResponse> {
  const request = ListJobsRequest.fromPartial(some);
  const answer = await calls.call(JobsService.listJobs, request);
  if (!answer.ok || answer.value.filtered || !isNewer(request)) return answer;
  return err(
    nlError(
      "refused",
      "the node that answered runs an older nl, which cannot select jobs so",
      "upgrade that node: nl help upgrades",
    ),
  );
}

const isNewer = (request: ListJobsRequest): boolean => {
  const { name, labels, flow, array, command, deadLetters } = request;
  const isSaid = name.includes("*") || labels.length > 0 || flow + array + command !== "";
  return isSaid || request.submittedSince > 0 || request.submittedBefore > 0 || deadLetters;
};
