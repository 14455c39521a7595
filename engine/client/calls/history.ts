import {
  GetHistoryRequest,
  type GetHistoryResponse,
  GetOverviewRequest,
  type GetOverviewResponse,
  GetTimelineRequest,
  type GetTimelineResponse,
  HistoryService,
  ListScheduleRunsRequest,
  type ListScheduleRunsResponse,
} from "../../../proto/gen/nl/v1/history.ts";
import type { Answer } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type HistoryCalls = {
  getHistory(request?: Partial<GetHistoryRequest>): Answer<GetHistoryResponse>;
  getTimeline(request?: Partial<GetTimelineRequest>): Answer<GetTimelineResponse>;
  getOverview(request?: Partial<GetOverviewRequest>): Answer<GetOverviewResponse>;
  listScheduleRuns(
    request: Partial<ListScheduleRunsRequest> & { readonly name: string },
  ): Answer<ListScheduleRunsResponse>;
};

/** Summaries of the stored jobs. */
export const historyCalls = (calls: UnaryCalls): HistoryCalls => ({
  getHistory: (request = {}) =>
    calls.call(HistoryService.getHistory, GetHistoryRequest.fromPartial(request)),
  getTimeline: (request = {}) =>
    calls.call(HistoryService.getTimeline, GetTimelineRequest.fromPartial(request)),
  getOverview: (request = {}) =>
    calls.call(HistoryService.getOverview, GetOverviewRequest.fromPartial(request)),
  listScheduleRuns: (request) =>
    calls.call(HistoryService.listScheduleRuns, ListScheduleRunsRequest.fromPartial(request)),
});
