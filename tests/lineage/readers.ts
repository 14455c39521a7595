import { getFlow } from "../../engine/api/flows/flows.ts";
import { rerunFlow } from "../../engine/api/flows/rerun-flow.ts";
import { listJobs } from "../../engine/api/jobs/list-jobs.ts";
import { assert } from "../../engine/lib/assert.ts";
import type { Result } from "../../engine/lib/result.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import type { Index } from "../../engine/model/ids.ts";
import { jobInputs } from "../../engine/scheduler/inputs/job-inputs.ts";
import { scheduleHistory } from "../../engine/schedules/api/schedule-history.ts";
import { SCHEDULE_HEALTH } from "../../engine/schedules/state/alerts/schedule-health.ts";
import { needsStatus } from "../../engine/schedules/state/needs-status.ts";
import { runAt } from "../../engine/schedules/state/runs/read-runs.ts";
import { SCHEDULE, type Schedule } from "../../engine/schedules/state/schedule.ts";
import type { Job } from "../../engine/state/cluster-state.ts";
import { flowById } from "../../engine/state/flows/flow.ts";
import { DEAD_LETTER } from "../../engine/state/jobs/dead-letter.ts";
import { specOf } from "../../engine/state/jobs/spec-of.ts";
import { taskSpec } from "../../engine/state/tasks/task-spec.ts";
import { RerunFlowRequest } from "../../proto/gen/nl/v1/flows.ts";
import { ListJobsRequest } from "../../proto/gen/nl/v1/jobs.ts";
import { ALICE } from "./api-cluster.ts";
import { indexesOf, latestIn, type Selection, type Step } from "./model.ts";
import type { Known, Subject, World } from "./world.ts";

export const scheduleOf = ({ nl }: World): Schedule =>
  nl.state.records(SCHEDULE).get("nightly") as Schedule;

function answer<T>(result: Result<T, NlError>): T {
  assert(result.ok, `a read succeeds: ${result.ok || result.error.message}`);
  return result.value;
}

/** Compares everything that nl says about a run with the model. */
export async function compareReaders(world: World, subject: Subject): Promise<void> {
  if (hasExpired(world, subject)) return;
  await compareFlow(world, subject);
  await compareListed(world, subject);
  compareWaitingInputs(world, subject);
  compareDeadLetters(world, subject);
  compareSchedule(world, subject);
  await compareDryRun(world, subject, { failed: true });
  const gated = subject.model.steps.find((step) => subject.model.lacksApproval(step));
  if (gated !== undefined) await compareDryRun(world, subject, { only: gated });
}

/** The flows of a run are stored exactly as long as one of its jobs. */
function hasExpired(world: World, { model, flowIds }: Subject): boolean {
  const { state } = world.nl;
  const hasJob = model.works.some((work) => world.stored(work) !== undefined);
  // The model does not know these jobs.
  const isUnknown = !hasJob && state.jobs.values().some((job) => job.rerunCause === "lost-files");
  const stored = flowIds.filter((id) => flowById(state, id) !== undefined);
  if (!isUnknown) world.expect("the stored flows", stored, hasJob ? flowIds : []);
  return stored.length === 0;
}

async function compareDryRun(world: World, subject: Subject, selection: Selection): Promise<void> {
  const request = RerunFlowRequest.fromPartial({
    flow: subject.flowIds[0] ?? "",
    onlyFailed: selection.failed ?? false,
    options: { dryRun: true, onlyStep: selection.only?.name ?? "" },
  });
  const plan = await rerunFlow(world.nl.context, ALICE, request);
  const running = plan.ok ? plan.value.plan?.steps.filter(({ action }) => action === "run") : [];
  const found = plan.ok ? (running ?? []).map(({ name }) => name) : plan.error;
  comparePlan(world, subject, { selection, changed: [], found });
}

async function compareFlow(world: World, { model, flowIds }: Subject): Promise<void> {
  const request = { flow: flowIds.at(-1) ?? "", stale: false };
  const { flow, steps } = answer(await getFlow(world.nl.context, ALICE, request));
  world.expect("the state of the flow", flow?.state, model.state);
  for (const step of model.steps) {
    const isMarked = model.status(step) === "completed" && model.reruns(step).length === 0;
    world.expect(
      "out of date",
      [step.name, steps.find(({ name }) => name === step.name)?.outOfDate?.becauseOf ?? []],
      [step.name, isMarked ? model.outOfDate(step).map(({ name }) => name) : []],
    );
  }
}

/** The jobs and elements that `nl logs`, `nl result` and `nl cp` read, and that `nl rm` spares. */
async function compareListed(world: World, { model, flowIds }: Subject): Promise<void> {
  const list = async (array: string) => {
    const request = {
      flow: flowIds.at(-1) ?? "",
      array,
      latestRuns: true,
      withStanding: array === "",
    };
    return answer(await listJobs(world.nl.context, ALICE, ListJobsRequest.fromPartial(request)))
      .jobs;
  };
  const rows = await list("");
  for (const step of model.steps) {
    const row = rows.find(({ spec }) => spec?.name === step.name);
    const listed = row && step.isArray ? await list(row.id) : [row];
    const works = model.latest(step);
    const expected = indexesOf(step).flatMap((i) => {
      const work = latestIn(works, i);
      return (work && world.filesOf(work, i)?.id) ?? [];
    });
    const ids = listed.flatMap((one) => one?.id ?? []);
    if (row || !step.isArray) world.expect("what is shown", ids.sort(), expected.sort());
    const work = world.known.get(row?.id ?? "")?.work;
    const holdsOutput = [...(work?.elements.values() ?? [])].includes("completed");
    if (work) world.expect("current output", row?.standing?.holdsOutput, holdsOutput);
  }
}

function compareDeadLetters(world: World, subject: Subject): void {
  if (subject.isSuperseded) return;
  const letters = [...world.nl.state.records(DEAD_LETTER).keys()];
  const standing = subject.model.standingFailures().filter(world.stored).map(world.idOf);
  world.expect(
    "dead letters",
    letters.filter((id) => world.known.get(id)?.subject === subject).sort(),
    standing.filter((id) => !world.retried.has(id)).sort(),
  );
}

const NEEDS = { running: "waiting", completed: "ready", failed: "stuck", cancelled: "stuck" };

function compareSchedule(world: World, subject: Subject): void {
  const { at, model } = subject;
  const { state } = world.nl;
  // A run is known for as long as one of its jobs is.
  if (at === null || world.newestAt(at) !== subject || !model.works.some(world.stored)) return;
  const schedule = scheduleOf(world);
  world.expect("the state of the scheduled run", runAt(state, schedule, at)?.state, model.state);
  const [firing] = scheduleHistory(state, schedule, { limit: 1, before: at + 1 });
  world.expect("the history", firing?.flowState, model.state);
  const dependent = { ...schedule, id: "report", needs: [schedule.id], createdIndex: 0 as Index };
  const needs = [{ schedule: schedule.id, at, isExcepted: false }];
  const waiting = { at, since: schedule.lastAt, needs, reported: "" };
  world.expect("needs", needsStatus(state, dependent, waiting).kind, NEEDS[model.state]);
  compareAlert(world, subject);
}

/** The alert follows whichever recent run ends, so it is compared while only the newest does. */
function compareAlert(world: World, subject: Subject): void {
  const { model, at } = subject;
  const since = model.works[0]?.submittedAt ?? 0;
  const isQuiet = (one: Subject): boolean =>
    one === subject ||
    ((one.at ?? 0) <= (at ?? 0) && one.model.works.every(({ endedAt = since }) => endedAt < since));
  if (!world.subjects.every(isQuiet)) return;
  const { alerts = [], failedRuns } = world.nl.state.records(SCHEDULE_HEALTH).get("nightly") ?? {};
  // These histories have no leader, whose review would follow the stored failures.
  const isFiring = failedRuns !== undefined || alerts.some(({ kind }) => kind === "failing");
  if (model.state === "completed") world.expect("the alert", isFiring, false);
  if (model.standingFailures().length > 0) world.expect("the alert", isFiring, true);
}

type Planned = {
  readonly selection: Selection;
  readonly changed: readonly Step[];
  /** The rerun brings its own steps, which a scheduled run does not accept. */
  readonly hasFile?: boolean;
  /** The names of the steps that nl runs, or why it does not. */
  readonly found: readonly string[] | NlError;
};

export function comparePlan(world: World, subject: Subject, planned: Planned): void {
  const { found, hasFile } = planned;
  if (hasFile && world.isScheduled) {
    const rejection = `a rerun cannot change the work of schedule ${scheduleOf(world).id}`;
    const answer = "code" in found ? found.message : found;
    world.expect("an edited rerun of a scheduled run", answer, rejection);
  } else compareSteps(world, subject, planned);
}

function compareSteps(world: World, subject: Subject, planned: Planned): void {
  const { selection, changed, found } = planned;
  const { model } = subject;
  const steps = [...model.plan(selection, changed).keys()];
  const named = selection.only ?? selection.from;
  const isUnmet = named?.after.some(({ step, when }) => {
    const hasCompleted = model.status(step) === "completed";
    const isSkipped = model.status(step) === "skipped";
    return (
      !steps.includes(step) &&
      when !== "any" &&
      (isSkipped || hasCompleted !== (when === "success"))
    );
  });
  const isRejected =
    model.isInProgress() ||
    steps.length === 0 ||
    steps.some((step) => model.reruns(step).length > 0) ||
    (selection.only !== undefined && model.lacksApproval(selection.only)) ||
    isUnmet === true;
  const expected = isRejected ? "rejected" : steps.map(({ name }) => name).sort();
  if (!("code" in found)) {
    world.expect("the steps of a rerun", found.toSorted(), expected);
  } else if (!isExcused(world, subject, found)) {
    world.expect("the steps of a rerun", isRejected ? "rejected" : found.message, expected);
  }
}

/** A rerun may be rejected for a deleted job, and behind a gate that is not approved. */
export function isExcused(world: World, subject: Subject, { code, message }: NlError): boolean {
  if (code === "expired") return world.hasDeletions(subject);
  const isOpen = (step: Step): boolean =>
    step.isGate && subject.model.latest(step)[0]?.end !== "completed";
  return /approved|rejected/.test(message) && world.steps.some(isOpen);
}

/** Compares what a job would start with. Returns false if it must fail instead. */
export function compareStart(world: World, job: Job, { work, subject }: Known): boolean {
  const { state } = world.nl;
  const { model } = subject;
  const { step } = work;
  const expected = step.after.map(({ step: dependency }) => model.inputs(work, dependency));
  const isApprovalOld =
    step.isGate && model.followed(step).some((one) => model.hasMissed(work, one));
  if (model.lacksApproval(step, true) || isApprovalOld) return false;
  if (model.isBehindLapsedApproval(step)) return false;
  if (expected.some((works) => works?.some((one, i) => !world.filesOf(one, i)))) return false;
  compareInputs(world, job, { work, subject, steps: step.after.map((one) => one.step) });
  if (step.isFinally) {
    const others = model.steps.filter(({ isFinally }) => !isFinally);
    const { env } = taskSpec(state, job, specOf(job.spec));
    world.expect("NL_FLOW_STATE", env["NL_FLOW_STATE"], model.outcome(others));
  }
  return true;
}

function compareInputs(
  world: World,
  job: Job,
  { work, subject, steps }: Omit<Known, "id"> & { readonly steps: readonly Step[] },
): void {
  const inputs = jobInputs(world.nl.state, job);
  for (const dependency of steps) {
    const input = inputs.find(({ directory }) => directory === dependency.name);
    const expected = subject.model.inputs(work, dependency);
    world.expect(
      "the inputs",
      input?.isOptional === false ? input.parts.map(({ jobId }) => jobId) : null,
      expected?.map((one, i) => world.filesOf(one, i)?.id) ?? null,
    );
  }
}

/** Few jobs start while an array is partly repaired, so this compares what each would receive now. */
function compareWaitingInputs(world: World, subject: Subject): void {
  const { model } = subject;
  if (model.state === "running" || world.hasDeletions(subject)) return;
  for (const step of model.steps) {
    const work = model.ownWork(step);
    const job = world.stored(work);
    const arrays = model.steps.filter(
      (one) =>
        one.isArray && model.of(one).length > 1 && step.after.some((edge) => edge.step === one),
    );
    if (job !== undefined && arrays.length > 0)
      compareInputs(world, job, { work, subject, steps: arrays });
  }
}
