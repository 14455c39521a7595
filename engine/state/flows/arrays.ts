import { assert } from "../../lib/assert.ts";
import type { JobId } from "../../model/ids.ts";
import type { ArraySpec } from "../../model/job-spec.ts";
import type { Applying } from "../applying.ts";
import type { JobState } from "../cluster-state.ts";
import { ACCESS_LEVEL } from "../feature-level.ts";
import { NEVER_RUN } from "../jobs/attempts/never-run.ts";
import type { Elements, JobLinks } from "../jobs/job-fields.ts";
import { specOf } from "../jobs/spec-of.ts";
import type { StoredJob } from "../store/state-store.ts";
import { elementId } from "./element-id.ts";

/**
 * An array is a job that runs no command of its own: it is `running` while its elements are made,
 * a few ahead of those that have a node, and over with the last of them. So a hundred thousand cost
 * one spec, and the records of those that are under way or kept.
 */

/** Elements that wait for their first node: enough for a plan, few enough for one entry. */
const WAITING_MAX = 256;
/** Of all arrays together: a thousand that begin with one entry would hold each node for seconds. */
const WAITING_IN_ALL = 16_384;
/** The part of what is left of it that one array may take. */
const PART = 1 / 32;
export const NO_LINKS: JobLinks = { flow: "", rerunOf: "", array: "", index: 0, elements: null };
const NOTHING_MADE: Elements = { created: 0, completed: 0, failed: 0, cancelled: 0 };

export function beginArray(applying: Applying, job: StoredJob, array: ArraySpec): void {
  const { at, index } = applying;
  const begun: StoredJob = {
    ...job,
    state: "running",
    reason: "",
    updatedIndex: index,
    run: { ...NEVER_RUN, startedAt: at },
    links: { ...(job.links ?? NO_LINKS), elements: NOTHING_MADE },
  };
  goOn(applying, begun, array);
}

/** One of its elements has got its first node: the next may wait for one. */
export function noteElementBegin(applying: Applying, element: StoredJob): void {
  const job = arrayOf(applying, element);
  if (job !== null && mayMakeOne(applying, job, arrayIn(job))) goOn(applying, job, arrayIn(job));
}

export function noteElementEnd(applying: Applying, element: StoredJob): void {
  const job = arrayOf(applying, element);
  if (job === null) return;
  goOn(applying, withElements(job, counted(elementsOf(job), element.state)), arrayIn(job));
}

/** Nobody gets another one; those that are there end as every job that is cancelled. */
export function cancelArray(applying: Applying, job: StoredJob): readonly StoredJob[] {
  const { at, index, state } = applying;
  const run = { ...(job.run ?? NEVER_RUN), cancelRequestedAt: at };
  applying.putJob({ ...job, reason: "cancelling", updatedIndex: index, run });
  const live: StoredJob[] = [];
  for (const id of state.relations.liveElements(job.id)) {
    const element = state.jobs.get(id);
    if (element !== undefined) live.push(element);
  }
  return live.sort((a, b) => a.queueKey - b.queueKey);
}

/** Makes what may be made, and ends the array after its last element. */
function goOn(applying: Applying, job: StoredJob, array: ArraySpec): void {
  let next: StoredJob = { ...job, updatedIndex: applying.index };
  while (mayMakeOne(applying, next, array)) next = makeNext(applying, next, array);
  // Where nothing is under way any more there was nothing left to make.
  applying.putJob(liveOf(elementsOf(next)) === 0 ? ended(applying, next) : next);
}

function makeNext(applying: Applying, job: StoredJob, array: ArraySpec): StoredJob {
  const { index } = applying;
  const elements = elementsOf(job);
  const position = elements.created;
  const created = position + 1;
  const element = array.only.length > 0 ? (array.only[position] ?? 0) : position;
  const id = freeId(applying, job.id, element);
  if (id === null) return withElements(job, { ...elements, created, failed: elements.failed + 1 });
  applying.addJob({
    id,
    spec: job.spec,
    state: "pending",
    reason: "queued",
    submittedAt: applying.at,
    // What the users of that time were let in for holds for all elements (`mayStillUse`).
    submittedIndex: job.submittedIndex,
    updatedIndex: index,
    principal: job.principal,
    run: null,
    links: { ...NO_LINKS, flow: job.links?.flow ?? "", array: job.id, index: element },
  });
  return withElements(job, { ...elements, created });
}

/**
 * Anyone can compute the id of a future element and submit a job under it. The element then gets
 * another id (`ClusterView.element` finds it). Null below `ACCESS_LEVEL`: it counts as failed.
 */
function freeId({ state, index }: Applying, array: JobId, element: number): JobId | null {
  let id = elementId(array, element);
  for (let tries = 0; state.jobs.has(id) || state.expired(id) !== undefined; tries++) {
    if (state.featureLevel < ACCESS_LEVEL) return null;
    id = elementId(`${array} ${index} ${tries}`, element);
  }
  return id;
}

function mayMakeOne({ state }: Applying, job: StoredJob, array: ArraySpec): boolean {
  const elements = elementsOf(job);
  return (
    !isCancelling(job) &&
    elements.created < sizeOf(array) &&
    liveOf(elements) < (array.maxParallel || Number.POSITIVE_INFINITY) &&
    state.relations.waitingElements(job.id) < waitingMax(state)
  );
}

/** Always one, so that each array goes on. */
function waitingMax({ elementCounts }: Applying["state"]): number {
  const left = WAITING_IN_ALL - elementCounts.pending;
  return Math.min(WAITING_MAX, Math.max(1, Math.floor(left * PART)));
}

const elementsOf = ({ links }: StoredJob): Elements => links?.elements ?? NOTHING_MADE;

const withElements = (job: StoredJob, elements: Elements): StoredJob => ({
  ...job,
  links: { ...(job.links ?? NO_LINKS), elements },
});

/** How many elements there will be. */
export const sizeOf = (array: Pick<ArraySpec, "only" | "count">): number =>
  array.only.length || array.count;

const liveOf = ({ created, completed, failed, cancelled }: Elements): number =>
  created - completed - failed - cancelled;

const isCancelling = ({ run }: StoredJob): boolean =>
  run !== null && run.cancelRequestedAt !== null;

function ended(applying: Applying, job: StoredJob): StoredJob {
  const { failed, cancelled, created } = elementsOf(job);
  const state = isCancelling(job) ? "cancelled" : failed + cancelled > 0 ? "failed" : "completed";
  const lost = cancelled > 0 ? `${failed} failed and ${cancelled} cancelled` : `${failed} failed`;
  return {
    ...job,
    state,
    reason: state === "failed" ? "elements" : "",
    run: {
      ...(job.run ?? NEVER_RUN),
      finishedAt: applying.at,
      detail: state === "failed" ? `${lost} of ${created}` : "",
    },
  };
}

function counted(elements: Elements, state: JobState): Elements {
  assert(state === "completed" || state === "failed" || state === "cancelled", "it is over");
  return { ...elements, [state]: elements[state] + 1 };
}

function arrayOf({ state }: Applying, element: StoredJob): StoredJob | null {
  const id = element.links?.array ?? "";
  const job = id === "" ? undefined : state.jobs.get(id);
  return job?.state === "running" ? job : null;
}

function arrayIn(job: StoredJob): ArraySpec {
  const { array } = specOf(job.spec);
  assert(array !== null, "what has elements is an array");
  return array;
}
