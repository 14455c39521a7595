import type { NlError } from "../../model/error-code.ts";
import { leavesFiles } from "../../model/files/artifact-paths.ts";
import { filesAvailability, type Situation } from "../../scheduler/inputs/availability.ts";
import { mayRecompute } from "../../scheduler/inputs/lost-work.ts";
import type { Owned } from "../../security/ownership.ts";
import type { Job } from "../../state/cluster-state.ts";
import { elementId } from "../../state/jobs/element-id.ts";
import { removedOutputs } from "../../state/jobs/removed-outputs.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { Generation } from "../../state/lineage/generation.ts";
import { SLICE_RECORDS, type Sliced } from "../history/slices.ts";
import type { WantedStep } from "./choose-steps.ts";
import type { EarlierStep } from "./earlier-steps.ts";
import type { Plan } from "./plan-rerun.ts";
import { missingFilesError } from "./rerun-errors.ts";

/**
 * Rejects a rerun whose steps would fail for lack of kept files, and names the steps to start from.
 * Files can still disappear afterwards; the step that needs them then fails without starting.
 */
export function* rejectMissingFiles(situation: Situation, plan: Plan): Sliced<NlError | null> {
  const { earlier: flow, wanted, chosen } = plan;
  const needed = new Set<string>();
  const missing = new Set<string>();
  // In reverse, because a step that must run again needs the files of the steps before it.
  for (const step of wanted.toReversed()) {
    const { name, spec } = step;
    const kept = needed.has(name) ? keptWork(step, plan) : undefined;
    if (kept !== undefined && (yield* lacksFiles(situation, flow, kept))) missing.add(name);
    if (!chosen.has(name) && !missing.has(name)) continue;
    for (const { job } of spec.after) needed.add(job);
  }
  const lost = wanted.filter(({ name }) => missing.has(name));
  if (lost.length === 0) return null;
  const starts = lost.filter(({ spec }) => !spec.after.some(({ job }) => missing.has(job)));
  const names = (steps: typeof lost) => steps.map(({ name }) => name);
  return missingFilesError(flow, names(lost), names(starts));
}

/** The earlier step, if all of it or some of its elements are kept. */
function keptWork({ name, earlier }: WantedStep, { chosen }: Plan): EarlierStep | undefined {
  const keepsWork = chosen.get(name)?.keepsElements ?? earlier?.status === "completed";
  return keepsWork ? earlier : undefined;
}

function* lacksFiles(situation: Situation, owner: Owned, step: EarlierStep): Sliced<boolean> {
  const { view } = situation;
  const { settled: runs } = step;
  const { job } = runs;
  if (job === undefined)
    return runs.runs.some(({ id }) => removedOutputs(view, owner, id) === "some");
  if (!leavesFiles(specOf(job.spec))) return false;
  if (runs.shape === null) return isBeyondRecovery(situation, job);
  return runs.full.lacksRecord || (yield* lacksElementFiles(situation, runs));
}

function* lacksElementFiles(situation: Situation, runs: Generation): Sliced<boolean> {
  const { view } = situation;
  for (const [position, index] of runs.indexes.entries()) {
    if (position % SLICE_RECORDS === 0) yield;
    if (runs.elementState(index) !== "completed") continue;
    const { id } = runs.runWith(index);
    const element = view.element(id, index);
    const isMissing = element
      ? isBeyondRecovery(situation, element)
      : view.expired(elementId(id, index))?.outputs !== "none";
    if (isMissing) return true;
  }
  return false;
}

/** The leader recomputes lost files by itself where the job allows that. */
function isBeyondRecovery(situation: Situation, job: Job): boolean {
  const attempt = situation.view.attemptsOf(job.id).findLast(({ state }) => state === "exited");
  const kind = attempt && filesAvailability(situation, attempt).kind;
  return kind === "trimmed" || (kind === "lost" && !mayRecompute(specOf(job.spec)));
}
