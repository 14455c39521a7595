import type { ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { JobSpec_LabelsEntry as LabelMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { patternTest } from "../../lib/text/text-pattern.ts";
import { localTime } from "../../lib/time/local-time.ts";
import { type Filterable, type JobFilter, matches } from "../../model/jobs/job-filter.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { DEAD_LETTER } from "../../state/jobs/dead-letter.ts";
import { isElement } from "../../state/jobs/job-kinds.ts";
import { newerRun, ownRuns, stepRuns } from "../../state/lineage/latest-runs.ts";
import { isRerun } from "../../state/lineage/run.ts";
import { stateAt } from "../history/job-times.ts";
import { jobOrigin, mergedProgress } from "../reruns/latest-row.ts";
import { latestRunFilter } from "../reruns/latest-run-filter.ts";
import { jobSummaryMessage } from "./job-message.ts";

type Test = (job: Job) => boolean;

/**
 * Builds a predicate from the request's filters, except the earliest time, which ends the scan. It
 * avoids decoding whole specs, which would stall the node. A command matches only where the caller
 * `maySee` it, because a filter could spell it out.
 */
export function jobMatcher(view: ClusterView, request: ListJobsRequest, maySee: Test): Test {
  const { name, labels, submittedBefore, command, activeAt } = request;
  const isLatest = request.latestRuns === true && activeAt === undefined;
  const tests = stateTests(view, isLatest ? { ...request, states: [] } : request);
  if (!isLatest) tests.push(...parentTests(view, request));
  if (request.owner !== undefined) {
    // A job's JSON has the user with this prefix.
    const owner = `user/${request.owner.replace(/^user\//, "")}`;
    tests.push(({ principal }) => principal === owner);
  }
  if (request.schedule) tests.push(view.upward.scheduleTest(view, request.schedule));
  if (name !== "") tests.push(nameTest(name));
  if (submittedBefore > 0) tests.push(({ submittedAt }) => submittedAt < submittedBefore);
  if (command !== "") tests.push((job) => commandLine(job).includes(command) && maySee(job));
  for (const label of labels) tests.push(labelTest(label));
  if (isLatest) tests.push(latestRunFilter(view, request));
  if (request.deadLetters && request.withElements) tests.push((job) => awaitsRerun(view, job));
  return (job) => tests.every((holds) => holds(job));
}

function parentTests(view: ClusterView, request: ListJobsRequest): Test[] {
  const { flow, array, withElements } = request;
  const tests = flow === "" ? [] : [flowTest(view, request)];
  // An array is listed instead of its elements, of which there may be 100,000.
  if (array !== "" || !withElements) tests.push(({ links }) => (links?.array ?? "") === array);
  return tests;
}

/** The state and the node, now or at `activeAt`. */
function stateTests(view: ClusterView, request: ListJobsRequest): Test[] {
  const { nodeId, activeAt } = request;
  const states = new Set(request.states);
  const tests: Test[] = [];
  if (activeAt === undefined) {
    if (states.size > 0) tests.push((job) => states.has(job.state));
    if (nodeId !== "") tests.push((job) => job.run?.nodeId === nodeId);
  } else {
    tests.push((job) => {
      const then = stateAt(view, job, activeAt);
      if (then === null || (nodeId !== "" && then.nodeId !== nodeId)) return false;
      const hasOutcome = isJobFinished(job) && states.has(job.state);
      return states.size === 0 || states.has(then.state) || hasOutcome;
    });
  }
  return tests;
}

/**
 * A partial rerun also has the jobs that it keeps from an earlier flow. The rerun of a step replaces
 * the step in the dead-letter queue.
 */
function flowTest(view: ClusterView, { flow, deadLetters, withReruns }: ListJobsRequest): Test {
  const record = flowById(view, flow);
  const steps = new Set<string>();
  for (const { jobId } of record?.jobs ?? []) {
    steps.add(jobId);
    for (const { id } of deadLetters || withReruns ? stepRuns(view, jobId).runs : []) steps.add(id);
  }
  return ({ id, links }) => links !== null && (links.flow === flow || steps.has(links.array || id));
}

/** The dead-letter queue has an array instead of its elements, and only once it has finished. */
function awaitsRerun(view: ClusterView, job: Job): boolean {
  const letters = view.records(DEAD_LETTER);
  if (!isElement(job)) return letters.has(job.id);
  if (job.state !== "failed" || newerRun(view, job) !== undefined) return false;
  return ownRuns(view, job).jobs.some((run) => letters.has(run.id) || !isJobFinished(run));
}

/** Matches what `nl top` shows of a job. */
export function searchTest(view: ClusterView, filter: JobFilter | null, maySee: Test): Test {
  if (filter === null) return () => true;
  const hasLabels = [filter, ...filter.excluded].some(({ labels }) => labels.length > 0);
  return (job) => {
    const { id, principal, spec, run } = job;
    const fields = hasLabels ? spec.valuesOf("labels") : [];
    const entries = fields.map((bytes) => LabelMessage.decode(bytes));
    const labels = Object.fromEntries(entries.map(({ key, value }) => [key, value]));
    const row = {
      id,
      principal,
      labels,
      nodeId: run?.nodeId ?? "",
      date: () => scheduledDate(view, job),
      ...rowFacts(view, job, maySee),
    };
    // A search finds a job by any part of its ID. The interfaces narrow the result.
    return matches(filter, row, (word) => id.includes(word));
  };
}

function scheduledDate(view: ClusterView, job: Job): string {
  const at = job.scheduled?.at;
  if (at === undefined) return "";
  return localTime(at, view.upward.zoneOfJob(view, job) || "UTC").replace("T", " ");
}

function rowFacts(
  view: ClusterView,
  job: Job,
  maySee: Test,
): Pick<Filterable, "name" | "origin" | "state" | "hasFailedElements"> {
  const name = job.spec.name || (maySee(job) ? commandLine(job) : "");
  if (isElement(job)) {
    const { arrayIndex, arrayItem = "", schedule = "", state } = jobSummaryMessage(job, view);
    const item = maySee(job) ? arrayItem : "";
    return { name: `${name}/${arrayIndex} ${item}`, origin: schedule, state };
  }
  const merged = isRerun(job) ? mergedProgress(ownRuns(view, job), job) : {};
  const { state = job.state, elements = job.links?.elements } = merged;
  return {
    name,
    origin: jobOrigin(view, job)?.name ?? "",
    state,
    hasFailedElements: Boolean(elements?.failed),
  };
}

function nameTest(name: string): Test {
  const fits = patternTest(name);
  return (job) => fits(job.spec.name);
}

const commandLine = ({ spec }: Job): string => spec.valuesOf("command").map(decodeText).join(" ");

function labelTest(label: string): Test {
  const equals = label.indexOf("=");
  const key = equals < 0 ? label : label.slice(0, equals);
  const wanted = equals < 0 ? null : label.slice(equals + 1);
  return ({ spec }) =>
    spec.valuesOf("labels").some((bytes) => {
      const entry = LabelMessage.decode(bytes);
      return entry.key === key && (wanted === null || entry.value === wanted);
    });
}

const decoder = new TextDecoder();
const decodeText = (bytes: Uint8Array): string => decoder.decode(bytes);
