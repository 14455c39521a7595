import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { keepsFiles, OLDER_FILES_REASON } from "../../model/files/outputs.ts";
import { isOvertaken } from "../../schedules/state-reads.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Flow } from "../../state/flows/flow.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { currentFlow } from "../../state/lineage/latest-runs.ts";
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

/** The steps that a repair runs, before and after those with stale files were added. */
type Widened = {
  readonly usual: Chosen;
  readonly chosen: Chosen;
  readonly stale: ReadonlySet<string>;
};

/**
 * Like `chooseSteps`. If a later run has overtaken this one, `--failed` also repeats the steps whose
 * stored files it would use, as running the whole script again would. Where that could lose data,
 * the repair is rejected, and the user has to choose.
 *
 * Example: Monday's `extract` stores an order as open, and `load` fails. Tuesday's run loads it as
 * paid. A repair of Monday's `load` alone would make it open again, and no later run would correct that.
 */
export function chooseRepair(
  view: ClusterView,
  flow: Flow,
  repair: Repair,
): Result<Chosen, NlError> {
  const { steps, selection, isCurrent } = repair;
  const usual = chooseSteps(steps, selection);
  if (!selection.onlyFailed || selection.onlyStep !== "") return ok(usual);
  const job = steps.find(({ earlier }) => earlier?.job)?.earlier?.job;
  const repaired = new Set(
    namesOf(ordinarySteps(steps, usual).filter((step) => !isHandler(step, usual))),
  );
  if (job === undefined || !isOvertaken(view, job, repaired)) return ok(usual);

  const widened = withStaleSteps(repair, usual);
  const unrepeatable = rejectUnrepeatable(flow, repair, widened);
  if (unrepeatable !== null) return err(unrepeatable);

  const carrier = carrierWithoutFiles(earlierSteps(view, flow), repaired);
  if (carrier === undefined || widened.chosen.has(carrier)) return ok(widened.chosen);
  return err(olderRows(flow, carrier, { starts: namesOf(firstSteps(steps, usual)), isCurrent }));
}

/**
 * A job that is rerun alone cannot repeat its dependencies, as `chooseRepair` would.
 *
 * Example: after Tuesday's run, `nl rerun` of Monday's `load` job is rejected if `extract` has `outputs`.
 */
export function rejectOlderInputs(view: ClusterView, job: Job): NlError | null {
  const { name, isFinally } = specOf(job.spec);
  if (job.state === "completed" || isFinally || !isOvertaken(view, job, new Set([name])))
    return null;
  const flow = currentFlow(view, job);
  if (flow === undefined) return null;
  const steps = earlierSteps(view, flow);
  const needed = new Set(steps.find((one) => one.name === name)?.after.map((one) => one.job));
  const older = steps.find(
    (one) => needed.has(one.name) && one.status === "completed" && one.definition?.outputs,
  );
  if (older) return olderInputs(flow, name, older.name);
  const carrier = carrierWithoutFiles(steps, new Set([name]));
  return carrier ? olderRows(flow, carrier, { starts: [name], isCurrent: false }) : null;
}

/**
 * Adds the steps whose stale files the repair would use, until there are no more. The other
 * dependents of an added step run too, and may use further files.
 *
 * Example: `load` adds `extract`. That makes `report` run again, which adds its other input, `rates`.
 */
function withStaleSteps({ steps, selection }: Repair, usual: Chosen): Widened {
  const stale = new Set<string>();
  let chosen = usual;
  for (let found = staleSteps(steps, chosen); found.length > 0; found = staleSteps(steps, chosen)) {
    for (const { name } of found) stale.add(name);
    chosen = chooseSteps(steps, selection, stale);
  }
  return { usual, chosen, stale };
}

/**
 * The completed steps that do not run, but whose files a chosen one receives. A cursor counts too if
 * it goes to a step that would write the old rows again: one with `outputs`, or one whose files are stale.
 *
 * Example: `bounds` has `carry`, and `extract` reads up to its value. Repeating `extract` alone would
 * read Monday's range again, so `bounds` is stale too.
 */
function staleSteps(steps: readonly WantedStep[], chosen: Chosen): readonly WantedStep[] {
  const running = ordinarySteps(steps, chosen);
  const writers = running.filter(
    ({ name, definition }) =>
      definition?.outputs || chosen.get(name)?.reason === OLDER_FILES_REASON,
  );
  const [beforeRunning, beforeWriters] = [dependenciesOf(running), dependenciesOf(writers)];
  return steps.filter(({ name, earlier, definition }) => {
    if (chosen.has(name) || earlier?.status !== "completed" || definition === null) return false;
    const passesFiles = beforeRunning.has(name) && keepsFiles(definition);
    const passesCursor = beforeWriters.has(name) && definition.carry;
    return passesFiles || passesCursor;
  });
}

/**
 * A step with `once` must not run twice, and the files of `artifacts` may be the only copy. So no
 * such step is added without the user's choice.
 *
 * Example: `drain` empties a queue into its artifacts. Repeating it would lose Monday's messages, and
 * using them could overwrite Tuesday's. The error has the command for each choice.
 */
function rejectUnrepeatable(
  flow: Flow,
  { steps, isCurrent }: Repair,
  { usual, chosen, stale }: Widened,
): NlError | null {
  const added = steps.filter(({ name }) => chosen.has(name) && !usual.has(name));
  const step = added.find(({ definition }) => definition?.once || definition?.artifacts.length);
  if (step === undefined) return null;
  const older = steps.filter(({ name }) => stale.has(name));
  const starts = firstSteps(steps, usual);
  // `nl rerun` rejects a step that would receive older `outputs`, so the hint must not name its job.
  const hasOutputs = older.some(({ definition }) => definition?.outputs);
  const arrays = hasOutputs ? [] : resumedArrays(starts, usual);
  return unrepeatableStep(flow, step, {
    stale: namesOf(older),
    starts: namesOf(starts),
    arrays,
    isCurrent,
  });
}

/** The ids of the arrays of which only the unsuccessful elements run. */
const resumedArrays = (steps: readonly WantedStep[], chosen: Chosen): readonly string[] =>
  steps.flatMap(({ name, definition, earlier }) =>
    definition?.array && earlier?.job && chosen.get(name)?.keepsElements ? [earlier.job.id] : [],
  );

/**
 * The completed `carry` step that these steps follow, if no step from it to them passes files. It may
 * have left its rows anywhere, or loaded them, so the user has to choose whether it runs again.
 *
 * Example: `extract` has `carry` and fills a staging table, which `merge` reads. nl cannot tell whether
 * the table still has Monday's rows.
 */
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

/** The chosen steps, except for `finally` steps. */
const ordinarySteps = (steps: readonly WantedStep[], chosen: Chosen): readonly WantedStep[] =>
  steps.filter(({ name, spec }) => chosen.has(name) && !spec.isFinally);

/** The chosen steps that follow no other chosen one. */
const firstSteps = (steps: readonly WantedStep[], chosen: Chosen): readonly WantedStep[] =>
  ordinarySteps(steps, chosen).filter(({ spec }) => !spec.after.some(({ job }) => chosen.has(job)));

/**
 * Such a step completes in a failed run too, and receives no stored files.
 *
 * Example: `page` ran because `load` failed. That Tuesday's `page` has completed overtakes nothing.
 */
const isHandler = ({ earlier, spec }: WantedStep, chosen: Chosen): boolean =>
  earlier?.status === "completed" && spec.after.every(({ job }) => chosen.has(job));

const dependenciesOf = (steps: readonly WantedStep[]): ReadonlySet<string> =>
  new Set(steps.flatMap(({ spec }) => spec.after.map(({ job }) => job)));

const namesOf = (steps: readonly WantedStep[]): readonly string[] => steps.map(({ name }) => name);
