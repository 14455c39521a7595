import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { keepsFiles, OLDER_FILES_REASON } from "../../model/files/outputs.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Flow } from "../../state/flows/flow.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { currentFlow } from "../../state/lineage/latest-runs.ts";
import { canStoreResult } from "../../state/runs/carry.ts";
import { runForJob } from "../../state/runs/read-runs.ts";
import { historyKey, historyOf } from "../../state/runs/run-history.ts";
import { type Choice, chooseSteps, type StepSelection, type WantedStep } from "./choose-steps.ts";
import { type EarlierStep, earlierSteps } from "./earlier-steps.ts";
import { olderInputs, olderRows, unrepeatableStep } from "./rerun-errors.ts";

type Chosen = ReadonlyMap<string, Choice>;

type Repair = {
  readonly steps: readonly WantedStep[];
  readonly selection: StepSelection;
  /** The steps have a new definition. */
  readonly isCurrent: boolean;
};

/**
 * Like `chooseSteps`. If a later run has overtaken this one, `--failed` also repeats the steps whose
 * stored files it would use, as running the whole script again would.
 *
 * For example, Monday's `extract` stores an order as open, and `load` fails. Tuesday's run loads it as
 * paid. A repair of Monday's `load` alone would make it open again, and no later run would correct that.
 *
 * The files of `artifacts` may be the only copy, as after emptying a queue, and a step with `once` must
 * not run twice. Either choice could then lose data, so the user has to make it.
 * So it is after a `carry` step without files, which may have left its rows anywhere, or loaded them.
 */
export function chooseRepair(
  view: ClusterView,
  flow: Flow,
  { steps, selection, isCurrent }: Repair,
): Result<Chosen, NlError> {
  const usual = chooseSteps(steps, selection);
  if (!selection.onlyFailed || selection.onlyStep !== "") return ok(usual);
  const job = steps.find(({ earlier }) => earlier?.job)?.earlier?.job;
  const repaired = receivers(steps, usual).filter((step) => !isHandler(step, usual));
  const names = new Set(repaired.map(({ name }) => name));
  if (job === undefined || !isOvertaken(view, job, names)) return ok(usual);
  const stale = new Set<string>();
  let chosen = usual;
  // The other dependents of a repeated step run too, and may use further files.
  for (let found = usedSteps(steps, chosen); found.length > 0; found = usedSteps(steps, chosen)) {
    for (const { name } of found) stale.add(name);
    chosen = chooseSteps(steps, selection, stale);
  }
  const step = steps
    .filter(({ name }) => chosen.has(name) && !usual.has(name))
    .find(({ definition }) => definition?.once || definition?.artifacts.length);
  const starts = firstSteps(steps, usual);
  if (step === undefined) {
    const carrier = carrierWithoutFiles(earlierSteps(view, flow), names);
    if (carrier === undefined || chosen.has(carrier)) return ok(chosen);
    return err(olderRows(flow, carrier, { starts: starts.map(({ name }) => name), isCurrent }));
  }
  // `nl rerun` rejects a step that would receive older `outputs`.
  const hasOutputs = steps.some(({ name, definition }) => stale.has(name) && definition?.outputs);
  const arrays = (hasOutputs ? [] : starts).flatMap(({ name, definition, earlier }) =>
    definition?.array && earlier?.job && usual.get(name)?.keepsElements ? [earlier.job.id] : [],
  );
  const older = steps.map(({ name }) => name).filter((name) => stale.has(name));
  const choices = { stale: older, starts: starts.map(({ name }) => name), arrays, isCurrent };
  return err(unrepeatableStep(flow, step, choices));
}

/** A job that is rerun alone cannot repeat its dependencies, as `chooseRepair` would. */
export function rejectOlderInputs(view: ClusterView, job: Job): NlError | null {
  const { name, isFinally } = specOf(job.spec);
  if (job.state === "completed" || isFinally || !isOvertaken(view, job, new Set([name])))
    return null;
  const flow = currentFlow(view, job);
  const steps = flow === undefined ? [] : earlierSteps(view, flow);
  const needed = new Set(steps.find((one) => one.name === name)?.after.map((one) => one.job));
  const older = steps.find(
    (one) => needed.has(one.name) && one.status === "completed" && one.definition?.outputs,
  );
  if (flow && older) return olderInputs(flow, name, older.name);
  const carrier = carrierWithoutFiles(steps, new Set([name]));
  return flow && carrier ? olderRows(flow, carrier, { starts: [name], isCurrent: false }) : null;
}

/** The completed `carry` step that these steps follow, if no step from it to them passes files. */
function carrierWithoutFiles(
  steps: readonly EarlierStep[],
  names: ReadonlySet<string>,
): string | undefined {
  const reached = new Set(steps.filter(({ name }) => names.has(name)));
  // Iterating over a set also visits what is added meanwhile.
  for (const { name, status, definition, after } of reached) {
    if (!names.has(name) && definition && keepsFiles(definition)) continue;
    if (status === "completed" && definition?.carry) return name;
    for (const step of steps) if (after.some(({ job }) => job === step.name)) reached.add(step);
  }
  return undefined;
}

/**
 * Whether the job's run has not stored its cursor, and a later run has done so or has completed one
 * of these steps. The repair of that later run would store its cursor without repeating the step.
 */
function isOvertaken(view: ClusterView, job: Job, names: ReadonlySet<string>): boolean {
  const run = runForJob(view, job);
  if (!run?.carry || run.storedId !== undefined) return false;
  // A backfill of a time that the cursor had passed stores none, but its files age too.
  const movedIndex = historyOf(view, historyKey(run))?.carried?.startedIndex ?? 0;
  if (movedIndex > run.carry.startedIndex) return true;
  if (!run.carry.mayStore) return false;
  if (!canStoreResult(view, run)) return true;
  return view
    .scheduledJobs(historyKey(run))
    .byTime.entries()
    .flatMap(([at, ids]) => (at > run.at ? ids : []))
    .map((id) => view.jobs.get(id))
    .some((later) => later?.state === "completed" && names.has(specOf(later.spec).name));
}

const receivers = (steps: readonly WantedStep[], chosen: Chosen): readonly WantedStep[] =>
  steps.filter(({ name, spec }) => chosen.has(name) && !spec.isFinally);

/** Such a step completes in a failed run too, and receives no stored files. */
const isHandler = ({ earlier, spec }: WantedStep, chosen: Chosen): boolean =>
  earlier?.status === "completed" && spec.after.every(({ job }) => chosen.has(job));

/**
 * The steps that do not run, but whose files a chosen one receives. The cursor counts too if it goes
 * to a step that would write the old rows again: one with `outputs`, or one whose files are stale.
 */
function usedSteps(steps: readonly WantedStep[], chosen: Chosen): readonly WantedStep[] {
  const dependenciesOf = (some: readonly WantedStep[]): ReadonlySet<string> =>
    new Set(some.flatMap(({ spec }) => spec.after.map(({ job }) => job)));
  const all = receivers(steps, chosen);
  const needed = dependenciesOf(all);
  const isStale = (name: string): boolean => chosen.get(name)?.reason === OLDER_FILES_REASON;
  const bounds = dependenciesOf(
    all.filter(({ name, definition }) => definition?.outputs || isStale(name)),
  );
  return steps
    .filter(({ name, earlier }) => !chosen.has(name) && earlier?.status === "completed")
    .filter(
      ({ name, definition }) =>
        definition !== null &&
        ((needed.has(name) && keepsFiles(definition)) || (bounds.has(name) && definition.carry)),
    );
}

const firstSteps = (steps: readonly WantedStep[], chosen: Chosen): readonly WantedStep[] =>
  receivers(steps, chosen).filter(({ spec }) => !spec.after.some(({ job }) => chosen.has(job)));
