import { FORMER_DEFAULTS_LEVEL } from "../../../model/feature-level.ts";
import type { JobId } from "../../../model/ids.ts";
import { isListedAtStart } from "../../../model/job-fields/items-from.ts";
import { fieldChanges } from "../../../model/job-fields/same-work.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { withoutRestriction } from "../../../model/jobs/restricted.ts";
import type { ClusterView } from "../../../state/cluster-state.ts";
import { type Flow, flowById } from "../../../state/flows/flow.ts";
import { stepsOf } from "../../../state/flows/flow-state.ts";
import { decodeSpec } from "../../../state/jobs/spec-codec.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { lineageOf } from "../../../state/lineage/find-lineage.ts";
import { flowOutcome } from "../../../state/lineage/flow-outcome.ts";
import { isRecomputation, type Run } from "../../../state/lineage/run.ts";
import { withFormerFields } from "../../model/former-defaults.ts";
import { historyKey, presentSchedule } from "./run-history.ts";
import type { ScheduledRun } from "./scheduled-run.ts";

/** The steps by name. The spec of a deleted job is unknown. */
type Definition = ReadonlyMap<
  string,
  { readonly spec: JobSpec | undefined; readonly after: string }
>;

/**
 * The steps that a rerun has removed, or run as other work. The schedule's own definitions are the one that
 * the run started with, and the present one. What cannot be compared counts as changed.
 *
 * Example: `load` fails, and completes in a rerun with `-e TARGET=scratch`. That spec is in neither
 * definition, and nor is that of a plain rerun of the rerun. After one with `--current`, none is changed.
 */
export function changedSteps(view: ClusterView, run: ScheduledRun): readonly string[] {
  if (run.rerunId === undefined) return [];
  const first = flowById(view, run.runId);
  const firstIds = new Set<string>(first?.jobs.map(({ jobId }) => jobId) ?? [run.runId]);
  const present = presentDefinition(view, run);
  const isOwn = (one: Run, specs: readonly (JobSpec | undefined)[]): boolean =>
    firstIds.has(one.id) ||
    isRecomputation(one) ||
    specs.some((spec) => spec && hasDone(view, one, spec));
  const flow = flowById(view, run.flowId);
  if (flow === undefined) {
    const specs = [storedSpec(view, run.runId), ...present.values().map(({ spec }) => spec)];
    const { runs } = lineageOf(view, run.rerunId).latest((one) => !isRecomputation(one));
    return runs.every((one) => isOwn(one, specs)) ? [] : [run.schedule];
  }
  const original: Definition = first ? definitionOf(view, first) : new Map();
  const definitions = [present, original].filter(({ size }) => size > 0);
  const ran = definitionOf(view, flow);
  const { steps } = flowOutcome(view, flow);
  const changed = steps.filter(({ name, settled }) => {
    const own = definitions.flatMap((definition) => definition.get(name) ?? []);
    const specs = own.map(({ spec }) => spec);
    const hasOwnEdges = own.some(({ after }) => after === ran.get(name)?.after);
    return !hasOwnEdges || !settled.runs.every((one) => isOwn(one, specs));
  });
  // A step of the present definition may have handed its work to one that the original lacks.
  const isOriginal = steps.every(({ name, settled }) =>
    settled.runs.every((one) => isOwn(one, [original.get(name)?.spec])),
  );
  const removed = (isOriginal ? definitions : [present]).map((definition) =>
    definition.keys().find((name) => !ran.has(name)),
  );
  const [lacking] = removed.includes(undefined) ? [] : removed;
  return [...changed.map(({ name }) => name), ...(lacking === undefined ? [] : [lacking])];
}

/** Whether one job of the run, which a later rerun may have replaced, has the work of either definition. */
export function isOwnWork(view: ClusterView, run: ScheduledRun, one: Run): boolean {
  const firstIds = flowById(view, run.runId)?.jobs.map(({ jobId }) => jobId) ?? [run.runId];
  if (firstIds.includes(one.id)) return true;
  const present = presentDefinition(view, run)
    .values()
    .map(({ spec }) => spec);
  const specs = [...firstIds.map((id) => storedSpec(view, id)), ...present];
  return specs.some((spec) => spec && hasDone(view, one, spec));
}

/** A deleted rerun that still counts for a step, or for the run's only job. It cannot be compared. */
export function deletedRerun(
  view: ClusterView,
  run: ScheduledRun,
  step: string,
): JobId | undefined {
  const firstIds = flowById(view, run.runId)?.jobs.map(({ jobId }) => jobId) ?? [run.runId];
  const flow = flowById(view, run.flowId);
  const counted = flow
    ? flowOutcome(view, flow).steps.find(({ name }) => name === step)?.settled
    : run.rerunId && lineageOf(view, run.rerunId).latest((one) => !isRecomputation(one));
  const runs = counted ? counted.runs : [];
  return runs.find(({ id, job }) => job === undefined && !firstIds.includes(id))?.id;
}

function presentDefinition(view: ClusterView, run: ScheduledRun): Definition {
  const steps = (presentSchedule(view, historyKey(run))?.jobs ?? []).flatMap(({ name, spec }) => {
    const decoded = decodeSpec(spec);
    return decoded.ok ? { name, spec: decoded.value } : [];
  });
  const names = new Set(steps.map(({ name }) => name));
  return new Map(
    steps.map(({ name, spec }) => {
      const edges = spec.after.filter(({ job }) => names.has(job));
      return [name, { spec, after: setText(edges.map(({ job, when }) => `${when} ${job}`)) }];
    }),
  );
}

function definitionOf(view: ClusterView, flow: Flow): Definition {
  const steps = stepsOf(view, flow);
  return new Map(
    flow.jobs.map(({ name, jobId }, position) => {
      const edges = Object.entries(steps[position]?.after ?? {}).flatMap(([when, positions]) =>
        positions.map((one) => `${when} ${flow.jobs[one]?.name}`),
      );
      return [name, { spec: storedSpec(view, jobId), after: setText(edges) }];
    }),
  );
}

const setText = (texts: readonly string[]): string => [...new Set(texts)].sort().join("\n");

function storedSpec(view: ClusterView, id: string): JobSpec | undefined {
  const job = view.jobs.get(id as JobId);
  return job && specOf(job.spec);
}

/** Either spec can be from before the upgrade that wrote the former defaults into the schedule. */
function hasDone(view: ClusterView, { job, isPartial }: Run, defined: JobSpec): boolean {
  if (job === undefined) return false;
  const ran = specOf(job.spec);
  return view.featureLevel < FORMER_DEFAULTS_LEVEL
    ? isDefinedWork(ran, defined, isPartial)
    : isDefinedWork(withFormerFields(ran, defined), withFormerFields(defined, ran), isPartial);
}

/** Limits, retries and placement may differ. The graph is compared for the whole flow. */
export function isDefinedWork(spec: JobSpec, defined: JobSpec, isPartial = false): boolean {
  const [ran, wanted] = [withoutRestriction(spec), withoutRestriction(defined)];
  const hasOwnList = isPartial || (ran.array !== null && isListedAtStart(ran.array));
  return (
    (hasOwnList || `${ran.array?.only}` === `${wanted.array?.only}`) &&
    ran.upload === wanted.upload &&
    ran.allowFailure === wanted.allowFailure &&
    ran.isFinally === wanted.isFinally &&
    fieldChanges(ran, wanted).length === 0
  );
}
