import type { ListJobsRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { JobSpec_LabelsEntry as LabelMessage } from "../../../proto/gen/nl/v1/spec.ts";
import { patternTest } from "../../lib/text-pattern.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { flowById } from "../../state/flows/flow.ts";
import { isJobFinished } from "../../state/jobs/attempts/attempt-lifecycle.ts";
import { SPEC_FIELD, wireFields } from "../../state/jobs/spec-wire-fields.ts";
import { stepRuns } from "../../state/lineage/latest-runs.ts";
import { stateAt } from "../history/job-times.ts";
import { jobName } from "../history/spec-texts.ts";
import { latestRunFilter } from "../reruns/latest-run-filter.ts";

type Test = (job: Job) => boolean;

/**
 * Builds a predicate from the request's filters, except the earliest time, which ends the scan. It
 * avoids decoding whole specs, which would stall the node.
 */
export function jobMatcher(view: ClusterView, request: ListJobsRequest): Test {
  const { name, labels, flow, array, submittedBefore, command, activeAt } = request;
  const isLatest = request.latestRuns === true && activeAt === undefined;
  const tests = stateTests(view, isLatest ? { ...request, states: [] } : request);
  if (!isLatest) {
    if (flow !== "") tests.push(flowTest(view, request));
    // An array is listed instead of its elements, of which there may be 100,000.
    tests.push(({ links }) => (links?.array ?? "") === array);
  }
  if (request.owner !== undefined) {
    // A job's JSON has the user with this prefix.
    const owner = `user/${request.owner.replace(/^user\//, "")}`;
    tests.push(({ principal }) => principal === owner);
  }
  if (name !== "") tests.push(nameTest(name));
  if (submittedBefore > 0) tests.push(({ submittedAt }) => submittedAt < submittedBefore);
  if (command !== "") tests.push(({ spec }) => commandLine(spec.bytes).includes(command));
  for (const label of labels) tests.push(labelTest(label));
  if (isLatest) tests.push(latestRunFilter(view, request));
  return (job) => tests.every((holds) => holds(job));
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

function nameTest(name: string): Test {
  const fits = patternTest(name);
  return (job) => fits(jobName(job));
}

const commandLine = (bytes: Uint8Array): string =>
  wireFields(bytes, SPEC_FIELD.command).map(decodeText).join(" ");

function labelTest(label: string): Test {
  const equals = label.indexOf("=");
  const key = equals < 0 ? label : label.slice(0, equals);
  const wanted = equals < 0 ? null : label.slice(equals + 1);
  return ({ spec }) =>
    wireFields(spec.bytes, SPEC_FIELD.labels).some((bytes) => {
      const entry = LabelMessage.decode(bytes);
      return entry.key === key && (wanted === null || entry.value === wanted);
    });
}

const decoder = new TextDecoder();
const decodeText = (bytes: Uint8Array): string => decoder.decode(bytes);
