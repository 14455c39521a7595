import { type ListSlurmJobsRequest, SlurmService } from "../../../proto/gen/nl/v1/slurm.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type SlurmCalls = ReturnType<typeof slurmCalls>;

export const slurmCalls = (calls: UnaryCalls) => ({
  reserveSlurmIds: (count: number) => calls.call(SlurmService.reserveSlurmIds, { count }),
  listSlurmJobs: (request: ListSlurmJobsRequest) => calls.call(SlurmService.listSlurmJobs, request),
});
