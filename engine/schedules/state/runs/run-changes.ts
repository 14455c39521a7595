import { localTime } from "../../../lib/time/local-time.ts";
import { renameItemsSource, withoutItems } from "../../../model/job-fields/items-from.ts";
import type { Dependency, JobSpec } from "../../../model/job-spec.ts";
import { differsByCaller, FROM_CALLER_LABEL } from "../../../model/jobs/here.ts";
import { withoutRestriction } from "../../../model/jobs/restricted.ts";
import { PARAMETER_PREFIX } from "../../../model/jobs/run-parameters.ts";
import type { RunChanges } from "../../../model/notes/run-changes.ts";
import { mayAccess } from "../../../security/ownership.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import type { Flow } from "../../../state/flows/flow.ts";
import { stepsOf } from "../../../state/flows/flow-state.ts";
import { TRIAL_RUN_INDEX } from "../../../state/jobs/schedule-link.ts";
import { encodeSpec } from "../../../state/jobs/spec-codec.ts";
import { beforeGrowth } from "../../../state/jobs/submitted-spec.ts";
import { memberOf } from "../../../state/lineage/find-lineage.ts";
import { stepOf } from "../../../state/lineage/flow-outcome.ts";
import { perState } from "../../../state/per-state.ts";
import { isSameBytes } from "../../../state/store/spec-table.ts";
import { SCHEDULE, type Schedule } from "../schedule.ts";
import { scheduledSpecs } from "../start-run.ts";
import { isChosenParameter } from "./chosen-parameters.ts";
import { definitionVersion } from "./definition-version.ts";
import { isRunReplaced, runForJob } from "./read-runs.ts";
import { scheduledTimeText } from "./recorded-time.ts";
import { upgradedSpec } from "./upgraded-spec.ts";

/**
 * A rerun repeats stored jobs, so those are compared with the schedule. The version that a run
 * started with would be wrong for the steps that have been rerun with changes.
 */

type Changes = (RunChanges & { readonly changedSteps: string[] }) | undefined;
type Definition = ReadonlyMap<string, JobSpec>;

const NO_FORMER_DEFAULTS = {
  isOnLostExplicit: false,
  mayLackArtifacts: false,
  multilineCursor: false,
  mergesInputs: false,
} as const;

const definitions = new WeakMap<Schedule["jobs"], Definition>();
/** Each state would otherwise compare every step of a flow that is being read. */
const compared = new WeakMap<Job, { readonly defined: JobSpec; readonly differs: boolean }>();
/** A list needs them for each job of a flow. */
const byFlow = perState(() => new Map<Flow, readonly string[]>());

/** Undefined unless the flow's run has been replaced, or its schedule has another definition or owner. */
export function changesOfFlow(view: ClusterView, flow: Flow): Changes {
  const job = flow.jobs
    .values()
    .map(({ jobId }) => view.jobs.get(jobId))
    .find(Boolean);
  if (job === undefined || flow.isStepTrial) return undefined;
  const definition = definitionFor(view, job);
  const changedSteps = definition ? changedStepsOf(view, flow, definition) : [];
  return described(view, job, { changedSteps, flowId: flow.id, step: "" });
}

/** Like `changesOfFlow`. The job stands for its own step, even if a rerun has replaced it. */
export function changesOfJob(view: ClusterView, job: Job): Changes {
  if (job.scheduled === null) return undefined;
  const definition = definitionFor(view, job);
  const found = stepOf(view, job);
  const [flowId = "", step = ""] = [found?.flow.id, found?.step.name];
  const changed = new Set(found && definition && changedStepsOf(view, found.flow, definition));
  for (const [name, spec] of definition ?? []) {
    if (found !== undefined && name !== step) continue;
    if (differs(view, job, spec)) changed.add(name);
  }
  return described(view, job, { changedSteps: [...changed], flowId, step });
}

/** Whether a plain rerun of the job runs what its schedule defines now. False if that is unknown. */
export function hasPresentDefinition(view: ClusterView, job: Job): boolean {
  const definition = definitionFor(view, job);
  const whole = memberOf(view, job.id).job;
  if (definition === undefined || whole === undefined || whole.hasOwnValues) return false;
  // `differs` does not compare dependencies on jobs outside the run.
  const dependencies = [...definition.values()].flatMap(({ after }) => after);
  if (dependencies.some((dependency) => !definition.has(dependency.job))) return false;
  return (changesOfJob(view, job)?.changedSteps.length ?? 0) === 0;
}

/** Whether the job's run began with the present jobs of its schedule. A rerun can still have other limits. */
export function beganWithPresentJobs(view: ClusterView, job: Job | undefined): boolean {
  const schedule = job?.scheduled && view.records(SCHEDULE).get(job.scheduled.schedule);
  return !!schedule && runForJob(view, job)?.version === definitionVersion(schedule);
}

/** Whether the job's schedule now has a step with exactly this spec, apart from its place in a run. */
export function isDefinedStep(view: ClusterView, job: Job, spec: JobSpec): boolean {
  const bytes = (one: JobSpec): Uint8Array => {
    const array = one.array && withoutItems({ ...one.array, only: [] });
    return encodeSpec(renameItemsSource({ ...one, after: [], held: false, array }, () => ""));
  };
  const wanted = bytes(spec);
  return (
    definitionFor(view, job)
      ?.values()
      .some((one) => isSameBytes(bytes(one), wanted)) ?? false
  );
}

function described(
  view: ClusterView,
  job: Job,
  steps: Pick<RunChanges, "changedSteps" | "flowId" | "step">,
): Changes {
  const isReplaced = isRunReplaced(view, job);
  const takeOver = isReplaced ? undefined : takeOverOf(view, job);
  const hasChanges = isReplaced || takeOver !== undefined || steps.changedSteps.length > 0;
  if (job.scheduled === null || !hasChanges) return undefined;
  const { schedule } = job.scheduled;
  const changedSteps = [...steps.changedSteps];
  return {
    ...steps,
    changedSteps,
    schedule,
    date: scheduledTimeText(job.scheduled, runForJob(view, job)),
    isReplaced,
    ...(takeOver && { takeOver }),
  };
}

function takeOverOf(view: ClusterView, job: Job): RunChanges["takeOver"] {
  if (job.scheduled === null) return undefined;
  const { schedule: name, createdIndex, at } = job.scheduled;
  const schedule = view.records(SCHEDULE).get(name);
  if (schedule?.createdIndex !== createdIndex || mayAccess(job, schedule)) return undefined;
  const time = localTime(at, schedule.timezone);
  // A backfill covers only the schedule's own times.
  const command =
    job.runCause === "manual" || job.runCause === "webhook"
      ? `nl schedule run ${name}`
      : `nl schedule backfill ${name} --from ${time} --to ${time} --rerun`;
  return { newOwner: schedule.principal.replace(/^user\//, ""), command };
}

/** Undefined if `--current` would find no schedule, or if there is nothing to compare. */
function definitionFor(view: ClusterView, job: Job): Definition | undefined {
  const { scheduled } = job;
  if (scheduled === null || scheduled.createdIndex === TRIAL_RUN_INDEX) return undefined;
  const schedule = view.records(SCHEDULE).get(scheduled.schedule);
  if (schedule === undefined || !mayAccess(job, schedule)) return undefined;
  // The stored definition has the default values, which can also fill other fields than `env`.
  if (
    job.hasOwnValues &&
    [definitionVersion(schedule), ""].includes(runForJob(view, job)?.version ?? "")
  )
    return undefined;
  const read = (jobs: Schedule["jobs"]) =>
    new Map(scheduledSpecs(jobs).map(({ name, spec }) => [name, spec]));
  return definitions.getOrInsertComputed(schedule.jobs, read);
}

/** The steps that are new, removed or different. Of a deleted job, only the edges are known. */
function changedStepsOf(view: ClusterView, flow: Flow, definition: Definition): readonly string[] {
  const known = byFlow(view).get(flow);
  if (known !== undefined) return known;
  const steps = stepsOf(view, flow);
  const edgeText = ({ job, when }: Dependency): string => `${when} ${job}`;
  const changed = new Set([...flow.jobs.map(({ name }) => name), ...definition.keys()]);
  for (const [position, { name, jobId }] of flow.jobs.entries()) {
    const [job, spec] = [view.jobs.get(jobId), definition.get(name)];
    if (spec === undefined || (job && differs(view, job, spec))) continue;
    const before = Object.entries(steps[position]?.after ?? {}).flatMap(([when, positions]) =>
      positions.map((one) => `${when} ${flow.jobs[one]?.name}`),
    );
    const now = spec.after.filter((one) => definition.has(one.job)).map(edgeText);
    if (new Set(before).symmetricDifference(new Set(now)).size === 0) changed.delete(name);
  }
  byFlow(view).set(flow, [...changed]);
  return [...changed];
}

/**
 * Ignores what nl sets when it starts or repeats a job, what it took from the caller's shell, the
 * values that a user chose for the run, and the fields that only keep a default of 1.6.0.
 */
function differs(view: ClusterView, job: Job, defined: JobSpec): boolean {
  const { isPartial, job: whole = job } = memberOf(view, job.id);
  const known = compared.get(whole);
  if (known?.defined === defined) return known.differs;
  const ran = beforeGrowth(upgradedSpec(view, whole));
  const isDefined = ([name]: readonly [string, string]): boolean =>
    name.startsWith(PARAMETER_PREFIX)
      ? !isChosenParameter(view, whole, name.slice(PARAMETER_PREFIX.length))
      : !differsByCaller(ran, defined, name);
  const written = (spec: JobSpec): JobSpec => ({
    ...spec,
    ...NO_FORMER_DEFAULTS,
    killMode: spec.killMode === "stop" ? "control-group" : spec.killMode,
    labels: Object.fromEntries(Object.entries(spec.labels).filter(isWrittenLabel)),
    umask: differsByCaller(ran, defined, "umask") ? "" : spec.umask,
    after: [],
    held: false,
    env: Object.fromEntries(Object.entries(spec.env).filter(isDefined)),
    stdin: whole.runCause === "webhook" && defined.stdin === "" ? "" : spec.stdin,
    array: spec.array && withoutItems(isPartial ? { ...spec.array, only: [] } : spec.array),
  });
  const bytes = (spec: JobSpec) =>
    encodeSpec(renameItemsSource(written(withoutRestriction(spec)), () => ""));
  const isSame = isSameBytes(bytes(ran), bytes(defined));
  compared.set(whole, { defined, differs: !isSame });
  return !isSame;
}

const isWrittenLabel = ([name]: readonly [string, string]): boolean => name !== FROM_CALLER_LABEL;
