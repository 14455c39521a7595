import {
  GetAttentionRequest,
  GetChangesRequest,
  GetHistoryRequest,
  GetOverviewRequest,
  GetTimelineRequest,
  HistoryService,
  ListScheduleRunsRequest,
} from "../../../proto/gen/nl/v1/history.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type HistoryCalls = ReturnType<typeof historyCalls>;

/** Summaries of the stored jobs. */
export const historyCalls = (calls: UnaryCalls) => ({
  getHistory: (request: Partial<GetHistoryRequest> = {}) =>
    calls.call(HistoryService.getHistory, GetHistoryRequest.fromPartial(request)),
  getChanges: (request: Partial<GetChangesRequest>) =>
    calls.call(HistoryService.getChanges, GetChangesRequest.fromPartial(request)),
  getTimeline: (request: Partial<GetTimelineRequest> = {}) =>
    calls.call(HistoryService.getTimeline, GetTimelineRequest.fromPartial(request)),
  getOverview: (request: Partial<GetOverviewRequest> = {}) =>
    calls.call(HistoryService.getOverview, GetOverviewRequest.fromPartial(request)),
  getAttention: (request: Partial<GetAttentionRequest> = {}) =>
    calls.call(HistoryService.getAttention, GetAttentionRequest.fromPartial(request)),
  listScheduleRuns: (request: Partial<ListScheduleRunsRequest> & { readonly name: string }) =>
    calls.call(HistoryService.listScheduleRuns, ListScheduleRunsRequest.fromPartial(request)),
});
