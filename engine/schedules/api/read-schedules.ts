import {
  type CarriedResult,
  type GetScheduleRequest,
  GetScheduleResponse,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { maySeeValues, valuesSince } from "../../api/jobs/redact-job.ts";
import { withView } from "../../api/operations/handler.ts";
import type { Caller } from "../../api/pipeline/caller.ts";
import { err, ok } from "../../lib/result.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { nextInstants } from "../calendar/instants.ts";
import { HISTORY_PAGE_MAX } from "../model/schedule.ts";
import { isAway } from "../state/absence.ts";
import { valueText } from "../state/runs/carried-value.ts";
import { historyOf } from "../state/runs/run-history.ts";
import { SCHEDULE, type Schedule } from "../state/schedule.ts";
import { type CarriedReader, carriedReader } from "./carried-reader.ts";
import { removalEffects } from "./edits/edit-effects.ts";
import { startsOnResume } from "./edits/resume-effects.ts";
import { missingSchedule, recordedChanges } from "./recorded-changes.ts";
import { mayListFiles } from "./remark-messages.ts";
import { scheduleHistory } from "./schedule-history.ts";
import { outlineMessage, scheduleMessage } from "./schedule-message.ts";
import { visibleOrigin } from "./schedule-origin.ts";
import { owedRuns, waitingRun } from "./waiting-run.ts";

const NEXT_MAX = 1_000;
const HISTORY_DEFAULT = 20;

export const listSchedules = withView<"listSchedules">(({ caller, view, request }) => {
  const schedules = [...view.records(SCHEDULE).values()]
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .map((schedule) => ({
      ...(request.definitionsOnly
        ? outlineMessage(schedule)
        : scheduleMessage(schedule, view, "names")),
      ...visibleOrigin(caller, schedule),
    }));
  return ok({ schedules, index: view.appliedIndex });
});

export const getSchedule = withView<"getSchedule">(async ({ context, caller, view, request }) => {
  const readValue = await carriedReader(context, caller, request.name);
  const schedule = view.records(SCHEDULE).get(request.name);
  const after = request.after || context.platform.clock.now();
  const present = schedule && {
    ...scheduleResponse(view, caller, { ...request, after, schedule, readValue }),
    startsOnResume: startsOnResume(view, schedule, context.replica.clockTime()),
  };
  if (!request.withChanges)
    return present ? ok(present) : err(missingSchedule(view, caller, request.name));
  const changes = recordedChanges(context, caller, request.name);
  if (!changes.ok) return changes;
  const response = present ?? GetScheduleResponse.fromPartial({ index: view.appliedIndex });
  return ok({ ...response, changes: { items: [...changes.value] } });
});

function scheduleResponse(
  view: ClusterView,
  caller: Caller,
  request: GetScheduleRequest & { readonly schedule: Schedule; readonly readValue: CarriedReader },
): GetScheduleResponse {
  const { schedule, nextCount, historyLimit, historyBefore, withRemovalEffects, foldEmpty } =
    request;
  const from = request.after as UnixMillis;
  const next = nextCount === 0 ? [] : nextInstants(schedule, from, Math.min(nextCount, NEXT_MAX));
  const detail = maySeeValues(caller, schedule) ? "all" : "hidden";
  const history = scheduleHistory(view, schedule, {
    limit: Math.min(historyLimit || HISTORY_DEFAULT, HISTORY_PAGE_MAX),
    before: historyBefore || Number.POSITIVE_INFINITY,
    valuesSince: valuesSince(caller, schedule),
    readValue: request.readValue,
    namesFiles: (run) => mayListFiles(caller, view, run),
    foldsEmpty: foldEmpty,
  });
  const carried = detail === "all" ? carriedMessage(view, schedule, request.readValue) : undefined;
  const message = {
    ...scheduleMessage(schedule, view, detail),
    ...visibleOrigin(caller, schedule),
    history,
    carried,
  };
  const incompleteUntil = historyOf(view, schedule)?.unknownUntil || undefined;
  const blocked = (schedule.blocked ?? []).map(({ at }) => at);
  const queued = isAway(schedule) ? schedule.waiting : [];
  const waitingRuns = [...queued, ...blocked].map((at) => waitingRun(view, schedule, at));
  return {
    schedule: message,
    next: [...next],
    removalEffects: withRemovalEffects ? removalEffects(view, schedule) : [],
    waitingRuns,
    owedRuns: owedRuns(view, schedule),
    incompleteUntil,
    index: view.appliedIndex,
  };
}

export function carriedMessage(
  view: ClusterView,
  schedule: Schedule,
  readValue: CarriedReader = valueText,
): CarriedResult | undefined {
  const carried = historyOf(view, schedule)?.carried;
  const value = readValue(view, carried?.valueId);
  return carried && value !== undefined ? { value, at: carried.at } : undefined;
}
