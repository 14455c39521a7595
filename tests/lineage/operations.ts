import { rerunFlow } from "../../engine/api/flows/rerun-flow.ts";
import { removeJob } from "../../engine/api/jobs/remove-job.ts";
import { rerunJob } from "../../engine/api/reruns/rerun-job.ts";
import { assert } from "../../engine/lib/assert.ts";
import type { JobId } from "../../engine/model/ids.ts";
import { awaitsApproval } from "../../engine/model/jobs/approval.ts";
import { inputObstacle } from "../../engine/scheduler/inputs/input-obstacle.ts";
import { planBackfillRun } from "../../engine/schedules/api/reruns/plan-backfill-run.ts";
import { WHOLE_RUNS } from "../../engine/schedules/state/backfill.ts";
import { firingIds } from "../../engine/schedules/state/start-run.ts";
import type { Job } from "../../engine/state/cluster-state.ts";
import { bindFlow } from "../../engine/state/flows/bind-flow.ts";
import { flowById, RUNNING_FLOW } from "../../engine/state/flows/flow.ts";
import { flowDeadline } from "../../engine/state/flows/time-out-flow.ts";
import { isArray } from "../../engine/state/jobs/job-kinds.ts";
import { encodeSpec } from "../../engine/state/jobs/spec-codec.ts";
import { specOf } from "../../engine/state/jobs/spec-of.ts";
import { mayExpire } from "../../engine/state/lineage/retention.ts";
import { node, reportOf } from "../../engine/state/testing/test-cluster.ts";
import { minute, putNightly } from "../../engine/state/testing/test-schedule.ts";
import { RerunFlowRequest } from "../../proto/gen/nl/v1/flows.ts";
import { JobSpec as SpecMessage } from "../../proto/gen/nl/v1/spec.ts";
import { ALICE } from "./api-cluster.ts";
import { indexesOf, latestIn, type Selection, type Step } from "./model.ts";
import { comparePlan, compareStart, isExcused, scheduleOf } from "./readers.ts";
import { submitUnrelated } from "./unrelated-work.ts";
import { FLOW_TIMEOUT_MILLIS, type Known, type Subject, type World } from "./world.ts";

type Operation = (world: World) => Promise<void> | void;

/** Mostly the newest run, so that a sequence builds up a history. */
const pickSubject = ({ random, subjects }: World): Subject =>
  random.chance(0.7) ? (subjects.at(-1) as Subject) : random.pick(subjects);

function pickStored(world: World): Known | undefined {
  const { model } = pickSubject(world);
  const works = model.works.filter(world.stored);
  return works.length === 0 ? undefined : world.known.get(world.idOf(world.random.pick(works)));
}

/** The first run, or one of another day, which may be manual. */
export function startRun(world: World): void {
  const flowId = world.newId();
  const jobs = world.file(() => 0);
  if (!world.isScheduled) {
    const flow = bindFlow({ flowId, name: "etl", jobs });
    assert(flow.ok, "the flow is valid");
    world.apply({ kind: "submit-flow", flow: flow.value, mayUseAll: false });
    world.addFlow(flowId, null);
    return;
  }
  if (world.subjects.length === 0) {
    const steps = jobs.map(({ name, spec }) => ({ name, spec: encodeSpec(spec), secrets: [] }));
    world.apply({
      ...putNightly({ jobs: steps, overlap: "allow" }),
      alert: { noSuccessForMillis: 0, runningForMillis: 0, alertFailing: true },
    });
  }
  const day = world.subjects.length + 1;
  const { id: name, revision } = scheduleOf(world);
  const cause = world.random.pick(["due", "due", "asked"] as const);
  const times = { instant: minute(day), nextAt: minute(day + 1), missedAt: null };
  const ids = { flowId, jobIds: firingIds(flowId, jobs.length) };
  world.apply({
    kind: "fire-schedule",
    name,
    revision,
    cause,
    mayChangeAny: false,
    ...times,
    ...ids,
  });
  world.addFlow(flowId, minute(day));
}

/** Starts, approves or ends one job. Returns false if none can make progress. */
export function advance(world: World, failureRate: number): boolean {
  const { random, nl } = world;
  const isReady = (job: Job): boolean =>
    awaitsApproval(job) || job.state === "assigned" || (job.reason === "queued" && !isArray(job));
  const ready = [...nl.state.jobs.values()].filter(isReady);
  if (ready.length === 0) return false;
  const job = random.pick(ready);
  const known = world.known.get(job.links?.array || job.id) as Known;
  const fails = random.chance(failureRate);
  if (awaitsApproval(job)) {
    world.trace.push(`  ${fails ? "reject" : "approve"} ${job.id}`);
    known.work.tookInputsAt = nl.state.appliedIndex + 1;
    known.work.isApproved = !fails;
    world.apply({ kind: "decide-approval", jobId: job.id, isApproved: !fails });
  } else if (job.state === "assigned") end(world, job, Number(fails));
  else start(world, job, known);
  return true;
}

function start(world: World, job: Job, known: Known): void {
  const { state, now } = world.nl;
  world.trace.push(`  start ${known.id}/${job.links?.index}`);
  const obstacle = inputObstacle({ view: state, now, suspects: new Set() }, job);
  const mayStart = compareStart(world, job, known);
  world.expect(
    "whether a job starts",
    obstacle?.kind === "removed" ? obstacle.words : true,
    mayStart || (obstacle?.words ?? false),
  );
  if (!mayStart) {
    world.apply({ kind: "fail-without-inputs", jobs: [{ jobId: job.id, detail: "no inputs" }] });
    return;
  }
  known.work.tookInputsAt ??= state.appliedIndex + 1;
  assign(world, job);
}

function assign(world: World, { id: jobId }: Job): void {
  const assignments = [{ jobId, number: 1, nodeId: node(1), cause: "first" } as const];
  world.apply({ kind: "assign-attempts", assignments });
}

function end(world: World, { id }: Job, exitCode: number): void {
  const [attempt] = world.nl.state.attemptsOf(id);
  assert(attempt !== undefined, "an assigned job has an attempt");
  const { now } = world.nl;
  const facts = { end: "exited", exitCode, startedAt: now, finishedAt: now } as const;
  world.apply({ kind: "report-attempts", reports: [reportOf(attempt, facts)] });
}

/** Mostly until everything has ended, and otherwise for a few events. */
export function runJobs(world: World): void {
  const { random } = world;
  const failureRate = random.pick([0, 0, 0.15, 0.35]);
  let events = random.chance(0.7) ? Number.POSITIVE_INFINITY : random.below(5);
  while (events-- > 0 && advance(world, failureRate));
}

const rerunOneJob: Operation = async (world) => {
  const { random, nl } = world;
  const known = pickStored(world);
  if (known === undefined) return;
  const index = random.pick(known.work.indexes);
  const element = random.chance(0.4) ? nl.state.element(known.id, index) : undefined;
  const onlyFailed = element === undefined && known.work.end !== undefined && random.chance(0.4);
  world.trace.push(`nl rerun ${known.id}${element ? `/${index}` : ""}, --failed: ${onlyFailed}`);
  const request = { jobId: element?.id ?? known.id, newJobId: world.newId(), onlyFailed };
  await compareRerun(world, known, request);
};

export async function compareRerun(
  world: World,
  { work, subject }: Known,
  request: { readonly jobId: JobId; readonly newJobId: JobId; readonly onlyFailed: boolean },
): Promise<void> {
  const { nl } = world;
  const { model } = subject;
  const { onlyFailed } = request;
  const isForced = model.wouldForce(work.step);
  const lacksApproval = model.lacksApproval(work.step);
  const latest = model.latest(work.step);
  const isSettled = onlyFailed && latest.every(({ end }) => end !== undefined);
  const failed = indexesOf(work.step).filter(
    (i) => latestIn(latest, i)?.elements.get(i) !== "completed",
  );
  const rerun = await rerunJob(nl.context, ALICE, { ...request, spec: undefined });
  if (!rerun.ok) {
    const isDone = onlyFailed && (!isSettled || failed.length === 0);
    const isLive = model.works.some(({ step, end }) => step === work.step && end === undefined);
    const wouldRunTwice = isLive && rerun.error.message.endsWith("would run twice");
    const isRight =
      lacksApproval || isDone || wouldRunTwice || isExcused(world, subject, rerun.error);
    world.expect("the rerun of a job", isRight || rerun.error.message, true);
    return;
  }
  world.expect("a rerun behind an old approval is accepted", true, !lacksApproval);
  const { indexes } = world.addJob(request.newJobId, subject, { repeated: work, isForced });
  world.observe();
  const own = failed.filter((i) => work.indexes.includes(i));
  if (isSettled) world.expect("the elements of --failed", indexes, own.length > 0 ? own : failed);
  world.expect("the note on a forced step", Boolean(rerun.value.remainder?.unmet.length), isForced);
}

/** The steps whose latest work has another version than the file. */
const changedSteps = ({ model }: Subject, versions: (step: Step) => number): readonly Step[] =>
  model.steps.filter((step) =>
    [
      ...model.settled(step),
      ...(model.status(step) === "completed" ? [] : [model.ownWork(step)]),
    ].some(({ version }) => version !== versions(step)),
  );

/** Adds a partial rerun to the model, and compares the elements that it runs. */
function addPartialRerun(
  world: World,
  subject: Subject,
  flowId: string,
  plan: ReadonlyMap<Step, number[]>,
) {
  const isExact = !world.hasDeletions(subject);
  const before = subject.model.works.length;
  world.addFlow(flowId, subject.at, subject);
  for (const { step, indexes } of isExact ? subject.model.works.slice(before) : []) {
    world.expect("the elements of a rerun", [step.name, indexes], [step.name, plan.get(step)]);
  }
}

const rerunSteps: Operation = async (world) => {
  const { random, nl, steps } = world;
  const subject = pickSubject(world);
  const step = random.pick(steps);
  const selection = random.pick<Selection>([
    { failed: true },
    { failed: true },
    { from: step },
    { only: step },
  ]);
  const edited = random.chance(0.25) && !world.hasDeletions(subject) ? random.pick(steps) : null;
  const versions = (one: Step): number =>
    subject.model.ownWork(one).version + Number(one === edited);
  const file = edited ? world.file(versions) : [];
  const changed = edited ? changedSteps(subject, versions) : [];
  const request = RerunFlowRequest.fromPartial({
    flow: random.pick(subject.flowIds),
    newFlowId: world.newId(),
    onlyFailed: selection.failed ?? false,
    options: { fromSteps: selection.from ? [step.name] : [], onlyStep: selection.only?.name ?? "" },
  });
  for (const { name, spec } of file) {
    request.options?.jobs.push({ name, spec: SpecMessage.decode(encodeSpec(spec)) });
  }
  world.trace.push(
    `nl flow rerun ${request.flow} ${Object.keys(selection)} ${step.name}, edit ${edited?.name}`,
  );
  const plan = subject.model.plan(selection, changed);
  const rerun = await rerunFlow(nl.context, ALICE, request);
  const found = rerun.ok ? rerun.value.jobs.map(({ name }) => name) : rerun.error;
  comparePlan(world, subject, { selection, changed, found, hasFile: edited !== null });
  if (rerun.ok) addPartialRerun(world, subject, request.newFlowId, plan);
};

const rerunWholeFlow: Operation = async (world) => {
  const subject = pickSubject(world);
  const request = { flow: subject.flowIds.at(-1) ?? "", newFlowId: world.newId() };
  world.trace.push(`nl flow rerun ${request.flow}`);
  const isUnfinished = subject.model.works.some((work) => !work.end);
  const rerun = await rerunFlow(world.nl.context, ALICE, RerunFlowRequest.fromPartial(request));
  if (!world.hasDeletions(subject))
    world.expect("a full rerun is accepted", rerun.ok, !isUnfinished);
  if (!rerun.ok) return;
  subject.isSuperseded = true;
  world.addFlow(request.newFlowId, subject.at).round = subject.round;
};

const backfill: Operation = (world) => {
  const { at } = pickSubject(world);
  const subject = at === null ? undefined : world.newestAt(at);
  const isBusy = world.subjects.some((one) => one.at === at && one.model.state === "running");
  if (at === null || subject === undefined || isBusy) return;
  const schedule = scheduleOf(world);
  const { id: name, when, timezone, startsAt, revision } = schedule;
  const [backfillId, runId] = [world.newId(), world.newId()];
  const from =
    world.random.chance(0.5) && !world.hasDeletions(subject)
      ? world.random.pick(world.steps)
      : undefined;
  const steps = { ...WHOLE_RUNS, fromStep: from?.name ?? "" };
  const range = { from: at, to: at, total: 1, maxParallel: 1, rerun: true };
  const cursor = { name, backfillId, instant: at, nextAt: null };
  world.trace.push(`backfill run ${world.subjects.indexOf(subject)} from ${from?.name}`);
  const plan = { when, timezone, startsAt, backfillId, ...range, ...steps };
  // One backfill runs at a time.
  if (!world.apply({ kind: "start-backfill", name, revision, plan })) return;
  if (from === undefined) {
    world.apply({ kind: "advance-backfill", ...cursor, runId });
    world.noteBackfill(at);
    world.addFlow(runId, at);
  } else {
    const expected = subject.model.plan(
      { from },
      changedSteps(subject, () => 0),
    );
    const rerun = planBackfillRun(world.nl.state, schedule, { ...steps, at, flowId: runId });
    world.apply({ kind: "backfill-steps", ...cursor, rerun });
    if (flowById(world.nl.state, runId)) addPartialRerun(world, subject, runId, expected);
  }
};

const cancel: Operation = (world) => {
  const unfinished = [...world.known.values()].filter(({ work }) => work.end === undefined);
  if (unfinished.length === 0) return;
  const { id: jobId } = world.random.pick(unfinished);
  world.trace.push(`nl cancel ${jobId}`);
  world.apply({ kind: "cancel-job", jobId });
};

export const timeOut: Operation = (world) => {
  const { model, flowIds } = pickSubject(world);
  const flow = world.nl.state.records(RUNNING_FLOW).get(flowIds.at(-1) ?? "");
  if (flow === undefined || flowDeadline(flow) === null) return;
  world.trace.push(`time out ${flow.id}`);
  world.nl.wait(FLOW_TIMEOUT_MILLIS);
  model.hasTimedOut = true;
  world.apply({ kind: "time-out-flow", flowId: flow.id });
};

/** Whether unfinished work would receive files of this work now. */
const isNeeded = ({ work, subject: { model } }: Known): boolean =>
  model.works.some(
    (one) =>
      one.end === undefined &&
      one.step.after.some(({ step }) => step === work.step) &&
      model.inputs(one, work.step)?.includes(work),
  );

const remove: Operation = async (world) => {
  const known = pickStored(world);
  if (known?.work.end === undefined) return;
  world.trace.push(`nl rm ${known.id}`);
  const removed = await removeJob(world.nl.context, ALICE, { jobId: known.id });
  const isQuiet = world.subjects.every(({ model }) => model.state !== "running");
  if (isNeeded(known)) world.expect("a needed job is removed", removed.ok, false);
  else if (isQuiet && !known.work.step.isGate) world.expect("a job is removed", removed.ok, true);
};

/** Retention, with a limit that falls between two events of the past. */
const expire: Operation = (world) => {
  const { state, now } = world.nl;
  if (world.copies.size > 0 || world.subjects.some(({ model }) => model.state === "running"))
    return;
  const before = now - world.random.below(60);
  const expired = [...state.finished()].filter((job) => mayExpire(state, job, before));
  const ids = new Set(expired.map(({ id }) => id));
  const isOld = (job: Job | undefined): boolean =>
    job === undefined || Math.max(job.run?.finishedAt ?? 0, job.submittedAt) < before;
  for (const { id, work, subject } of world.known.values()) {
    const isDue = subject.model.of(work.step).map(world.stored).every(isOld);
    const isExact = !world.hasDeletions(subject) && world.known.size === countJobs(world);
    if (isExact) world.expect("retention", [id, ids.has(id)], [id, isDue]);
  }
  world.trace.push(`expire ${[...ids].filter((id) => world.known.has(id))}`);
  world.apply({ kind: "collect-jobs", jobIds: [...ids], rule: "age" });
};

const countJobs = ({ nl }: World): number =>
  nl.state.jobs
    .values()
    .filter(({ links }) => !links?.array)
    .toArray().length;

/** The leader computes the files of one element again, which may fail. The model is not told. */
const recompute: Operation = (world) => {
  const known = pickStored(world);
  if (known === undefined || known.subject.model.state === "running") return;
  const { work, subject, id } = known;
  const index = world.random.pick(work.indexes);
  const supplied = subject.model.inputs({ ...work, awaits: new Map() }, work.step);
  if (supplied?.[index] !== work || work.step.isGate) return;
  const spec = specOf((world.stored(work) as Job).spec);
  const again = { ...spec, after: [], array: spec.array && { ...spec.array, only: [index] } };
  const jobId = world.newId();
  const submitted = {
    jobId,
    spec: encodeSpec(again),
    rerunOf: id,
    rerunCause: "lost-files",
  } as const;
  const exitCode = Number(world.random.chance(0.3));
  world.trace.push(`recompute ${id}/${index} as ${jobId}, exit ${exitCode}`);
  world.apply({ kind: "submit-jobs", jobs: [submitted] });
  const { state } = world.nl;
  const job = state.element(jobId, index) ?? (state.jobs.get(jobId) as Job);
  assign(world, job);
  end(world, job, exitCode);
  if (exitCode === 0) world.copies.set(`${id}/${index}`, jobId as JobId);
};

/** Unrelated flows and jobs are submitted and deleted. The model is not told. */
export function passWeeks({ nl, newId, trace }: World): void {
  trace.push("two weeks of unrelated work");
  const jobIds = submitUnrelated(nl, newId);
  for (const jobId of jobIds) nl.apply({ kind: "cancel-job", jobId });
  nl.wait(14 * 86_400_000);
  nl.apply({ kind: "collect-jobs", jobIds, rule: "age" });
}

const reload: Operation = (world) => {
  world.trace.push("snapshot");
  world.nl.reload();
};

/** Each operation, with its weight. */
export const OPERATIONS: readonly (readonly [number, Operation])[] = [
  [14, rerunOneJob],
  [8, rerunSteps],
  [1, rerunWholeFlow],
  [1, startRun],
  [2, backfill],
  [2, cancel],
  [2, timeOut],
  [2, remove],
  [1, expire],
  [2, recompute],
  [1, reload],
];
