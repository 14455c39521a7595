import { itemVariables, withItem } from "../../model/job-fields/item-placeholders.ts";
import { itemSizeError, itemValuesError } from "../../model/job-fields/item-rules.ts";
import { hasLayout } from "../../model/job-fields/item-values.ts";
import { type JobSpec, STDOUT_RESULT } from "../../model/job-spec.ts";
import { REDACTED } from "../../model/jobs/redacted.ts";
import { isRestricted, restricted } from "../../model/jobs/restricted.ts";
import { ownerRights } from "../access/owner-rights.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { itemOf } from "../jobs/element-id.ts";
import { stateBeforeFinally } from "../lineage/flow-outcome.ts";
import { currentFlow } from "../lineage/latest-runs.ts";
import { withUnitVariables } from "../resources/unit-variables.ts";

/** Why the item of an element must not be put into its command, or null. */
export function elementError(job: Job, spec: JobSpec): string | null {
  const { array } = spec;
  const item = array && (array.placeholders || hasLayout(array)) ? itemOf(job, array) : undefined;
  if (item === undefined) return null;
  const index = job.links?.index ?? 0;
  const error = itemSizeError(spec, item, index) ?? itemValuesError(spec, item, index);
  return error === null ? null : `the command ${error.message}; ${error.hint}`;
}

/**
 * The spec that a task starts with: the job's spec, limited to its owner's current rights. Check
 * `elementError` first.
 */
export function taskSpec(view: ClusterView, job: Job, spec: JobSpec): JobSpec {
  const keepsRights = isRestricted(spec) || hasAdminRights(view, job);
  const allowed = withUnitVariables(view, job, fenced(keepsRights ? spec : restricted(spec)));
  const linked = withLinks(
    job,
    withFlowState(view, job, view.upward.withPreviousRun(view, job, allowed)),
  );
  // A task host journals the spec of each element. It receives the environment as a secret.
  const brief = spec.callerEnv === undefined ? linked : { ...linked, callerEnv: REDACTED };
  return view.upward.withSchedule(view, job, brief);
}

/** A `finally` step that is rerun by itself gets the present state of the run that it came from. */
function withFlowState(view: ClusterView, job: Job, spec: JobSpec): JobSpec {
  const flow = spec.isFinally ? currentFlow(view, job) : undefined;
  if (flow === undefined) return spec;
  return { ...spec, env: { ...spec.env, NL_FLOW_STATE: stateBeforeFinally(view, flow) } };
}

/**
 * Task hosts of every version stop only `rerun` tasks when the lease expires. A `fail` task must stop
 * too: when its node is lost the job is finished, and its key, quota and dependents are released.
 */
const fenced = (spec: JobSpec): JobSpec =>
  spec.onLost === "fail" ? { ...spec, onLost: "rerun" } : spec;

/** False after a demotion. */
const hasAdminRights = (view: ClusterView, job: Job): boolean =>
  ownerRights(view, job.principal).mayBeAdmin && !view.upward.lacksAdminMark(view, job);

/** Adds the values that distinguish the job from others with the same spec. */
function withLinks(job: Job, spec: JobSpec): JobSpec {
  const { links } = job;
  const { result, artifacts, outputs } = spec;
  // The result file is stored like any other artifact. With `outputs`, it is among them.
  if (!outputs && result !== "" && result !== STDOUT_RESULT && !artifacts.includes(result)) {
    return withLinks(job, { ...spec, artifacts: [...artifacts, result] });
  }
  if (links === null) return spec;
  const item = itemOf(job, spec.array);
  const element =
    item === undefined ? null : { item, index: links.index, layout: spec.array ?? {} };
  const variables = {
    ...(links.flow === "" ? {} : { NL_FLOW_ID: links.flow }),
    ...elementOf(links, spec),
    ...(element && { NL_ARRAY_ITEM: element.item, ...itemVariables(spec.command, element) }),
  };
  const fills = spec.array?.placeholders === true && element !== null;
  const command = fills ? withItem(spec.command, element) : spec.command;
  // Otherwise every task would receive the items and indexes of the whole array.
  return { ...spec, command, env: { ...spec.env, ...variables }, array: null };
}

function elementOf({ array, index }: NonNullable<Job["links"]>, spec: JobSpec): JobSpec["env"] {
  if (array === "" || spec.array === null) return {};
  return { NL_ARRAY_ID: array, NL_ARRAY_INDEX: `${index}`, NL_ARRAY_COUNT: `${spec.array.count}` };
}
