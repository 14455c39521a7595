import type { PutScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import { checkError, errorsAmong } from "../../documents/checks.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { isCrontabLine } from "../../model/jobs/spec-kinds.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { NamedSpec } from "../../state/flows/bind-flow.ts";
import { emptySandbox } from "../documents/empty-sandbox.ts";
import {
  type FindNeed,
  needErrors,
  scheduleErrors,
  stepFacts,
} from "../documents/schedule-errors.ts";
import { declaredTiming, ownDependents } from "../state/needs-graph.ts";
import { optionsOf, type PutSchedule } from "../state/put-schedule.ts";
import { SCHEDULE, type ScheduledJob } from "../state/schedule.ts";
import { scheduledSpecs } from "../state/start-run.ts";

type Put = {
  readonly request: Pick<PutScheduleRequest, "restores" | "dryRun" | "planned" | "revised">;
  /** Those that the request changes. */
  readonly fields: readonly string[];
  /** The present definition, if the caller could not correct its errors. They are then ignored. */
  readonly present?: PutSchedule;
  /** The jobs of the definition, if the caller has decoded them. */
  readonly specs?: readonly NamedSpec[];
};

/** By the list of a stored schedule, so that a request does not decode the steps of all its needs. */
const STEP_FACTS = new WeakMap<readonly ScheduledJob[], ReturnType<typeof stepFacts>>();

/** The first error of a definition, or one that it would add to a dependent of the same owner. */
export function rejectChecks(
  view: ClusterView,
  body: PutSchedule,
  { request, fields, present, specs }: Put,
): NlError | null {
  if (request.restores !== undefined || fields.join() === "paused") return null;
  // In a dry run, the stored versions of these will have been replaced.
  const planned = new Set(request.dryRun ? request.planned?.names : []);
  const revised = new Set(request.revised?.names);
  const { name } = body;
  const wanted = definitionIn(body, specs);
  // The sync of a crontab has nobody to answer an error.
  if (wanted.jobs.some(({ spec }) => isCrontabLine(spec))) return null;
  const before: FindNeed = (id) => (planned.has(id) ? undefined : storedFacts(view, id));
  const facts = { ...wanted, ...stepFacts(wanted.jobs) };
  const after: FindNeed = (id) => (id === name ? facts : before(id));
  const ignored = errorNames(present, before);
  const own = ownErrors(wanted, after).find((error) => !ignored.includes(error.name));
  if (own !== undefined) return checkError(own);
  const known = view.records(SCHEDULE).get(name);
  for (const stored of known === undefined ? [] : ownDependents(view, known)) {
    if (revised.has(stored.id)) continue;
    const dependent = { ...stored, ...declaredTiming(stored), name: stored.id };
    const former = new Set(needErrors(dependent, before).map(({ sentence }) => sentence));
    const added = needErrors(dependent, after).find(({ sentence }) => !former.has(sentence));
    if (added === undefined) continue;
    const { code, message } = checkError(added, `schedule ${stored.id}, which needs ${name}`);
    const hint = `if this is intended, add accept: [${added.name}] to schedule ${stored.id}`;
    return nlError(code, message, hint);
  }
  return null;
}

const definitionIn = (body: PutSchedule, jobs = scheduledSpecs(body.order.jobs)) => ({
  ...body.order,
  ...optionsOf(body),
  name: body.name,
  jobs,
});

const ownErrors = (schedule: ReturnType<typeof definitionIn>, find: FindNeed) => [
  ...errorsAmong(emptySandbox(schedule.jobs), schedule.accept),
  ...scheduleErrors(schedule, find),
];

const errorNames = (body: PutSchedule | undefined, find: FindNeed): readonly string[] =>
  body === undefined ? [] : ownErrors(definitionIn(body), find).map(({ name }) => name);

function storedFacts(view: ClusterView, name: string): ReturnType<FindNeed> {
  const stored = view.records(SCHEDULE).get(name);
  if (stored === undefined) return undefined;
  const { jobs, needs } = stored;
  const facts = STEP_FACTS.getOrInsertComputed(jobs, () => stepFacts(scheduledSpecs(jobs)));
  return { ...declaredTiming(stored), needs, ...facts };
}
