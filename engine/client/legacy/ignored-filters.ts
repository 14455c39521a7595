import type { ListJobsRequest, ListJobsResponse } from "../../../proto/gen/nl/v1/jobs.ts";
import { type NlError, nlError } from "../../model/error-code.ts";

/** Null unless an older server ignored filters that it does not support, and so returned too many jobs. */
export function rejectIgnoredFilters(
  request: ListJobsRequest,
  { filtered, activeAt, owner }: ListJobsResponse,
): NlError | null {
  const isRepeated = activeAt === request.activeAt && owner === request.owner;
  if ((filtered || !isNewer(request)) && isRepeated) return null;
  return nlError(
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
