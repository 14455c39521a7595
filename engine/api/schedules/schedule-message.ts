import type {
  ScheduleDefinition as DefinitionMessage,
  Schedule as ScheduleMessage,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { withoutRestriction } from "../../model/restricted.ts";
import { SCHEDULE_DEFAULTS, type When } from "../../model/schedule.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { flowState } from "../../state/flows/flow-state.ts";
import type { Firing, Schedule, ScheduledJob } from "../../state/schedules/schedule.ts";
import { specWithoutSecrets } from "../jobs/job-message.ts";
import { withoutDefault } from "../templates/template-values.ts";
import { healthMessage } from "./alerts.ts";
import { declaredParameters } from "./schedule-parameters.ts";

/** The number of recent runs included for each schedule in a list. */
const LISTED_MAX = 8;

/** How much detail about a schedule's jobs is returned. */
export type Detail = "names" | "hidden" | "all";

export const scheduleMessage = (
  schedule: Schedule,
  view: ClusterView,
  detail: Detail,
): ScheduleMessage => ({
  definition: definitionMessage(schedule, detail),
  principal: schedule.principal,
  updatedAt: schedule.updatedAt,
  nextAt: schedule.nextAt ?? 0,
  lastAt: schedule.lastAt,
  ...healthMessage(view, schedule.id),
  // A queued run is recorded when it starts, so it may follow runs that were due later.
  history: schedule.history
    .toSorted((a, b) => a.instant - b.instant)
    .slice(detail === "names" ? -LISTED_MAX : 0)
    .map((one) => firingMessage(one, view)),
  waiting: [...schedule.waiting],
  parameters: declaredParameters(schedule).map((one) =>
    detail === "all" ? one : withoutDefault(one),
  ),
});

function definitionMessage(schedule: Schedule, detail: Detail): DefinitionMessage {
  const { id: name, when, timezone, overlap, catchUpMax, jitterMillis, paused, jobs } = schedule;
  return {
    name,
    timezone,
    overlap,
    catchUpMax,
    jitterMillis,
    noSuccessForMillis: schedule.noSuccessForMillis,
    runningForMillis: schedule.runningForMillis,
    paused,
    source: "",
    cron: when.kind === "cron" ? when.cron : "",
    everyMillis: when.kind === "every" ? when.everyMillis : 0,
    at: when.kind === "at" ? when.at : 0,
    jobs: jobs.map((job) => ({ name: job.name, spec: specMessage(job, detail) })),
  };
}

function specMessage({ spec }: ScheduledJob, detail: Detail): SpecMessage | undefined {
  if (detail === "names") return undefined;
  const message = withoutRestriction(SpecMessage.decode(spec));
  return detail === "all" ? message : specWithoutSecrets(message);
}

const firingMessage = ({ instant, outcome, detail, jobIds }: Firing, view: ClusterView) => ({
  instant,
  outcome,
  detail,
  jobs: jobIds.map((id) => ({ id, state: (view.jobs.get(id) ?? view.expired(id))?.state ?? "" })),
  flowState: flowStateOf(view, jobIds),
});

/** The states of the jobs do not show it: a flow completes in spite of skipped steps. */
function flowStateOf(view: ClusterView, jobIds: Firing["jobIds"]): string {
  const job = jobIds.map((id) => view.jobs.get(id)).find((one) => one !== undefined);
  const flow = flowById(view, job?.links?.flow ?? "");
  return flow === undefined ? "" : flowState(view, flow);
}

/** Zero and empty mean unset: the times of a schedule are never zero. */
export const whenOf = ({ cron, everyMillis, at }: DefinitionMessage): When => {
  if (cron !== "") return { kind: "cron", cron };
  return everyMillis > 0 ? { kind: "every", everyMillis } : { kind: "at", at: at as UnixMillis };
};

/** Fills in the fields that third-party clients omit. */
export const withDefaults = (message: DefinitionMessage): DefinitionMessage => ({
  ...message,
  timezone: message.timezone || SCHEDULE_DEFAULTS.timezone,
  overlap: message.overlap || SCHEDULE_DEFAULTS.overlap,
  catchUpMax: message.catchUpMax ?? SCHEDULE_DEFAULTS.catchUpMax,
});
