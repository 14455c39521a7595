import {
  type Backfill as BackfillMessage,
  type ScheduleDefinition as DefinitionMessage,
  Schedule as ScheduleMessage,
} from "../../../proto/gen/nl/v1/schedules.ts";
import { JobSpec as SpecMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { defaultsFor } from "../../api/defaults/fill-defaults.ts";
import { specWithoutCommand, specWithoutSecrets } from "../../api/jobs/job-message.ts";
import { withoutDefault } from "../../api/templates/template-values.ts";
import { withoutRestriction } from "../../model/jobs/restricted.ts";
import { ownerRights } from "../../state/access/owner-rights.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { undecidedInstant } from "../calendar/planned-time.ts";
import { type AlertRules, SCHEDULE_DEFAULTS } from "../model/schedule.ts";
import { whenToWire, zonedFromWire } from "../model/schedule-message.ts";
import { optionsToWire } from "../model/schedule-options.ts";
import { keptZone, takesZone } from "../model/schedule-zone.ts";
import { hasTriggers, triggersToWire } from "../model/triggers.ts";
import { BACKFILL } from "../state/backfill.ts";
import { declaredTiming } from "../state/needs-graph.ts";
import { optionsOf, type PutSchedule } from "../state/put-schedule.ts";
import {
  SCHEDULE,
  type Schedule,
  type ScheduledJob,
  type ScheduleSpec,
} from "../state/schedule.ts";
import { healthMessage } from "./alerts.ts";
import { awaitedNeed } from "./backfill/need-verdicts.ts";
import { withRepairs } from "./past-failures.ts";
import { scheduleHistory } from "./schedule-history.ts";
import { declaredParameters } from "./schedule-parameters.ts";
import { type StateFinding, scheduleState } from "./schedule-state.ts";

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
  nextAt: ownerRights(view, schedule.principal).maySubmit ? (undecidedInstant(schedule) ?? 0) : 0,
  lastAt: schedule.lastAt,
  pausedAt: schedule.pausedAt,
  pausedUntil: schedule.pausedUntil,
  ...healthMessage(view, schedule.id, detail === "all"),
  history: scheduleHistory(view, schedule, { limit: LISTED_MAX, before: Number.POSITIVE_INFINITY }),
  waiting: [...schedule.waiting],
  blockedRuns: schedule.blocked?.length,
  parameters: declaredParameters(schedule).map((one) =>
    detail === "all" ? one : withoutDefault(one),
  ),
  backfill: backfillMessage(view, schedule.id),
  ...stateFields(scheduleState(view, schedule)),
});

/** A listed schedule without its jobs and its state, which cost more than the rest. */
export const outlineMessage = (schedule: Schedule): ScheduleMessage => ({
  ...ScheduleMessage.create(),
  definition: definitionMessage({ ...schedule, jobs: [] }, "names"),
  principal: schedule.principal,
  updatedAt: schedule.updatedAt,
});

const stateFields = ({ state, reason }: StateFinding) => ({
  state,
  stateReason: reason || undefined,
});

/** The schedule that a dry run would store, without any state. */
export function previewMessage(
  body: PutSchedule,
  principal: string,
  known?: Schedule,
): ScheduleMessage {
  const { name: id, order, parameters = "", source = "", project = known?.project } = body;
  const paused = body.paused ?? known?.paused ?? false;
  const defined = { ...order, ...optionsOf(body), id, source, paused, project };
  return statelessMessage({ ...defined, parameters, principal });
}

export const statelessMessage = (
  schedule: Defined & Pick<Schedule, "parameters" | "principal">,
): ScheduleMessage => ({
  ...ScheduleMessage.fromPartial({ principal: schedule.principal }),
  definition: definitionMessage(schedule, "all"),
  parameters: [...declaredParameters(schedule)],
});

type Defined = ScheduleSpec &
  Required<AlertRules> &
  Pick<Schedule, "id" | "description" | "source" | "paused" | "project" | "inheritsTimes">;

function definitionMessage(schedule: Defined, detail: Detail): DefinitionMessage {
  const { id: name, timezone, paused, jobs } = schedule;
  return {
    name,
    timezone,
    ...optionsToWire(schedule),
    paused,
    project: schedule.project,
    source: detail === "all" ? schedule.source : "",
    ...whenToWire(declaredTiming(schedule).when),
    ...(hasTriggers(schedule) && { triggers: triggersToWire(schedule) }),
    jobs: jobs.map((job) => ({ name: job.name, spec: specMessage(job, detail) })),
  };
}

function specMessage({ spec }: ScheduledJob, detail: Detail): SpecMessage | undefined {
  if (detail === "names") return undefined;
  // `resumes` has no effect, and a client that sent it back would be rejected.
  const message = { ...withoutRestriction(SpecMessage.decode(spec)), resumes: undefined };
  return detail === "all" ? message : specWithoutCommand(specWithoutSecrets(message));
}

export function backfillMessage(view: ClusterView, name: string): BackfillMessage | undefined {
  const [stored, schedule] = [view.records(BACKFILL).get(name), view.records(SCHEDULE).get(name)];
  if (stored === undefined) return undefined;
  const backfill = schedule ? withRepairs(view, schedule, stored) : stored;
  const need = awaitedNeed(view, backfill);
  const detail = need === undefined ? backfill.detail : `it waits for ${need.name}`;
  return { ...backfill, id: backfill.backfillId, running: backfill.running.length, detail };
}

/** Fills in the fields that third-party clients omit. */
export const withDefaults = (message: DefinitionMessage, view: ClusterView): DefinitionMessage => ({
  ...message,
  timezone: message.timezone || zoneOfRequest(message, view),
  overlap: message.overlap || SCHEDULE_DEFAULTS.overlap,
  catchUpMax: message.catchUpMax ?? SCHEDULE_DEFAULTS.catchUpMax,
});

function zoneOfRequest(message: DefinitionMessage, view: ClusterView): string {
  const wanted = zonedFromWire(message);
  if (!takesZone(wanted)) return SCHEDULE_DEFAULTS.timezone;
  const stored = view.records(SCHEDULE).get(message.name);
  const zone = keptZone(stored && { ...stored, when: declaredTiming(stored).when }, wanted);
  return zone ?? defaultsFor(view).timezone ?? SCHEDULE_DEFAULTS.timezone;
}
