import { mayAccess, type Owned } from "../../security/ownership.ts";
import { TEAM, type Team } from "../../state/access/team.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Flow } from "../../state/flows/flow.ts";
import { historyKey, presentSchedule } from "./runs/run-history.ts";
import type { Schedule } from "./schedule.ts";

/**
 * The schedule through which `object` is now shared with `person`: the object itself, or the one
 * that it is a run of. Nothing but schedules, flows and jobs is ever shared.
 */
export function sharedSchedule(
  view: ClusterView,
  person: string,
  object: Owned | Schedule | Flow | Job,
): Schedule | undefined {
  const schedule = scheduleOf(view, object);
  if (schedule?.team === undefined || !mayAccess(schedule, object)) return undefined;
  return view.records(TEAM).get(schedule.team)?.members.includes(person) ? schedule : undefined;
}

/** The team whose members `object` is now shared with. */
export function sharingTeam(view: ClusterView, object: Owned): Team | undefined {
  const schedule = scheduleOf(view, object);
  if (schedule?.team === undefined || !mayAccess(schedule, object)) return undefined;
  return view.records(TEAM).get(schedule.team);
}

function scheduleOf(view: ClusterView, object: Owned | Schedule | Flow | Job) {
  if ("createdIndex" in object) return presentSchedule(view, object);
  if ("scheduled" in object) return scheduleOfJob(view, object);
  if (!("isStepTrial" in object)) return undefined;
  // A flow's record has only the name of its schedule, which a test run can have too.
  const jobs = object.jobs.flatMap(({ jobId }) => view.jobs.get(jobId) ?? []);
  const [first, ...others] = jobs.map((job) => scheduleOfJob(view, job));
  return others.every((other) => other === first) ? first : undefined;
}

function scheduleOfJob(view: ClusterView, job: Job): Schedule | undefined {
  const schedule = job.scheduled && presentSchedule(view, historyKey(job.scheduled));
  return schedule && job.submittedIndex > (schedule.ownedSince ?? 0) ? schedule : undefined;
}
