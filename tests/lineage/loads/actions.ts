import { rerunFlow } from "../../../engine/api/flows/rerun-flow.ts";
import { removeJob } from "../../../engine/api/jobs/remove-job.ts";
import { rerunJob } from "../../../engine/api/jobs/rerun-job.ts";
import type { Caller } from "../../../engine/api/pipeline/caller.ts";
import { backfillSchedule } from "../../../engine/api/schedules/backfill-schedule.ts";
import {
  pauseSchedule,
  removeSchedule,
  runSchedule,
} from "../../../engine/api/schedules/change-schedule.ts";
import type { UnixMillis } from "../../../engine/model/ids.ts";
import { jobInputs } from "../../../engine/scheduler/inputs/job-inputs.ts";
import { lostWork } from "../../../engine/scheduler/inputs/lost-work.ts";
import type { Job } from "../../../engine/state/cluster-state.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { runAt } from "../../../engine/state/runs/read-runs.ts";
import { firingIds } from "../../../engine/state/schedules/start-run.ts";
import { encodeState } from "../../../engine/state/snapshot/state-walk.ts";
import { RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { RerunJobRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import { BackfillScheduleRequest } from "../../../proto/gen/nl/v1/schedules.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";
import { DAY, HOUR } from "../weeks/definition.ts";
import { callerNamed, codeOf } from "../weeks/world.ts";
import { timesBetween } from "./calendar.ts";
import { type Definition, SHAPES, stepSpecs } from "./definition.ts";
import { newLedger, type SeenRun } from "./ledger.ts";
import type { World } from "./world.ts";

/** Something that a user or a machine does. Returns what it did, for the trace. */
export type Action = (world: World, random: SimRandom) => Promise<string> | string;

const TIMES = [[150], [390, 900], [120, 150, 390], [60, 420, 1_320]];

export const randomFields = (random: SimRandom): Omit<Definition, "owner"> => ({
  shape: random.pick(Object.keys(SHAPES) as Definition["shape"][]),
  polls: random.chance(0.6),
  times: { minutes: random.pick(TIMES), isWeekdays: random.chance(0.3) },
  doneBy: random.pick([null, 150, 420, 420, 1_439]),
  overlap: random.pick(["skip", "queue", "replace"]),
  catchUpMax: random.pick([0, 1, 1, 100]),
  keepRuns: random.chance(0.3) ? 2 : undefined,
  reportTimes: random.pick([null, { minutes: [480], isWeekdays: false }]),
});

const ownerOf = ({ ledger }: World) => callerNamed(ledger.definition.owner);

/** By default, the owner repeats the stored definition. */
type Repair = { readonly member?: Caller | undefined; readonly current?: boolean };

const randomRepair = (world: World, random: SimRandom): Repair => ({
  member: random.chance(0.5) ? world.member() : undefined,
  current: random.chance(0.7),
});

export const passTime: Action = (world, random) => {
  const isOutage = random.chance(0.15);
  const hours = random.pick([3, 9, 17, 24, 31]);
  world.pass(hours * HOUR, isOutage);
  return `${hours} hours ${isOutage ? "of outage" : "have passed"}`;
};

const edit: Action = async (world, random) => {
  const { definition } = world.ledger;
  const fields = randomFields(random);
  const field = random.pick(["shape", "polls", "doneBy", "overlap", "keepRuns"] as const);
  await world.put({ ...definition, [field]: fields[field] });
  return `set ${field} to ${fields[field]}`;
};

const editTimes: Action = async (world, random) => {
  const { times } = randomFields(random);
  await world.put({ ...world.ledger.definition, times });
  return `set the times to ${JSON.stringify(times)}`;
};

const handOver: Action = async (world) => {
  const { definition } = world.ledger;
  const owner = definition.owner === "alice" ? "bob" : "alice";
  await world.put({ ...definition, owner });
  return `hand over to ${owner}`;
};

/** The runs that have started may finish meanwhile. */
async function removeSchedules(world: World, hours: number): Promise<void> {
  const { ledger, nl } = world;
  for (const name of ["report", "load"])
    world.expect(
      "nl schedule rm",
      codeOf(await removeSchedule(nl.context, ownerOf(world), { name })),
      "ok",
    );
  ledger.formerTimes.push(...timesBetween(ledger.definition.times, ledger.timedAt, nl.now));
  world.pass(hours * HOUR);
  Object.assign(ledger, { isPaused: false, late: null, timedAt: nl.now, watchedSince: nl.now });
}

const recreate: Action = async (world, random) => {
  await removeSchedules(world, random.pick([0, 9, 31]));
  const warnings = await world.put(world.ledger.definition);
  const hasValue = world.ledger.value !== undefined;
  world.expect("nl apply warns of the old value", warnings.includes("carried"), hasValue);
  return "remove the schedules, and apply them again";
};

/** Like a new name, a new owner of a removed schedule's name gets a history of its own. */
const startAnew: Action = async (world, random) => {
  world.jobsLeft = Number.POSITIVE_INFINITY;
  await removeSchedules(world, random.pick([1, 31]));
  const definition = { ...world.ledger.definition, owner: `heir-${world.newId()}` };
  world.ledger = newLedger(definition, world.nl.now);
  const warnings = await world.put(definition);
  world.expect("nl apply warns of the old value", warnings.includes("carried"), false);
  return `remove the schedules, and apply them as ${definition.owner}`;
};

export const pause: Action = async (world) => {
  const { ledger, nl } = world;
  ledger.isPaused = !ledger.isPaused;
  if (!ledger.isPaused) ledger.watchedSince = nl.now;
  await pauseSchedule(nl.context, ownerOf(world), { name: "load", paused: ledger.isPaused });
  return ledger.isPaused ? "pause" : "resume";
};

const resume: Action = (world, random) => {
  if (world.ledger.isPaused) return pause(world, random);
  world.jobsLeft = Number.POSITIVE_INFINITY;
  return "the worker takes every job";
};

/** Leaves a run between two of its steps. */
const stall: Action = (world, random) => {
  world.jobsLeft = random.pick([0, 1, 2, 2]);
  return `the worker takes ${world.jobsLeft} more jobs`;
};

const changeLeader: Action = (world) => {
  world.nl.reload();
  world.changeLeader();
  return "a new leader starts from a snapshot";
};

async function start(world: World, previousResult?: string): Promise<string> {
  const request = { name: "load", jobId: world.newId(), parameters: {}, previousResult };
  return `run from ${previousResult}: ${codeOf(await runSchedule(world.nl.context, ownerOf(world), request))}`;
}

export const runNow: Action = (world) => start(world);

const rewind: Action = (world, random) =>
  start(world, `${random.below(world.worker.loadedUntil + 1)}`);

/** The command of `nl schedule run -p`, without the cost of rendering the parameters. */
const runTrial: Action = ({ nl, load, ledger, newId }) => {
  const flowId = newId();
  const jobs = stepSpecs(ledger.definition, true).map(({ name, spec }) => ({
    name,
    spec: encodeSpec(spec),
    secrets: [],
  }));
  const times = { instant: nl.now, nextAt: null, missedAt: null };
  const run = { flowId, jobs, jobIds: firingIds(flowId, jobs.length), mayChangeAny: true };
  nl.apply({
    kind: "fire-schedule",
    name: "load",
    revision: load.revision,
    cause: "asked",
    ...times,
    ...run,
  });
  return "run with -p";
};

async function backfill(world: World, random: SimRandom, repair: Repair = {}): Promise<string> {
  const { nl, newId } = world;
  const [from = "", to = ""] = [nl.now - random.pick([0.5, 1, 3]) * DAY, nl.now].map(
    (at) => `${new Date(at).toISOString().slice(0, 19)}Z`,
  );
  const range = { name: "load", from, to, rerun: random.chance(0.3), backfillId: newId() };
  const caller = repair.member ?? ownerOf(world);
  const request = BackfillScheduleRequest.fromPartial(range);
  return `backfill ${JSON.stringify(range)}: ${codeOf(await backfillSchedule(nl.context, caller, request))}`;
}

/** A stored job of one of the last runs, which may have been replaced. */
function recentJob({ nl, ledger }: World, random: SimRandom): { job: Job; run: SeenRun } | null {
  const runs = [...ledger.runs.values()].slice(-random.pick([1, 1, 4]));
  const run = runs.length === 0 ? undefined : random.pick(runs);
  const jobs = [...nl.state.jobs.values()].filter(({ scheduled }) => scheduled?.runId === run?.id);
  return run === undefined || jobs.length === 0 ? null : { job: random.pick(jobs), run };
}

async function rerun(world: World, random: SimRandom, repair: Repair = {}): Promise<string> {
  const { job, run } = recentJob(world, random) ?? {};
  if (job === undefined || run === undefined) return "nothing to rerun";
  const { context, state } = world.nl;
  const { member: caller = callerNamed(run.owner), current = false } = repair;
  const [id, flow] = [world.newId(), job.links?.flow ?? ""];
  const how =
    flow === "" ? "job" : random.pick(["job", "failed", "failed", "whole", "read", "write"]);
  const isCurrent = runAt(state, world.load, run.at as UnixMillis)?.flowId === flow;
  const options = { current, onlyStep: how === "read" || how === "write" ? how : "" };
  const request = { flow, newFlowId: id, onlyFailed: how === "failed", options };
  const result = await (how === "job"
    ? rerunJob(
        context,
        caller,
        RerunJobRequest.fromPartial({ jobId: job.id, newJobId: id, current }),
      )
    : rerunFlow(context, caller, RerunFlowRequest.fromPartial(request)));
  if (result.ok) {
    run.isResumed = isCurrent && !run.isAltered && (how === "failed" || how === "whole");
    run.isAltered = true;
  }
  return `rerun ${how} of ${job.id} in ${run.id}${current ? " with --current" : ""}: ${codeOf(result)}`;
}

/** As after a failure: the steps are changed, and the run is repaired. */
const fixAndRerun: Action = async (world, random) => {
  const { shape } = randomFields(random);
  await world.put({ ...world.ledger.definition, shape });
  return `set shape to ${shape}; ${await rerun(world, random, randomRepair(world, random))}`;
};

const cancel: Action = (world, random) => {
  const { job, run } = recentJob(world, random) ?? {};
  if (job?.state !== "pending" || run === undefined) return "nothing to cancel";
  run.isAltered = true;
  world.nl.apply({ kind: "cancel-job", jobId: job.id });
  return `cancel ${job.id}`;
};

const remove: Action = async (world, random) => {
  const { job, run } = recentJob(world, random) ?? {};
  if (job === undefined || run === undefined) return "nothing to remove";
  Object.assign(run, { isAltered: true, isResumed: false });
  return `rm ${job.id}: ${codeOf(await removeJob(world.nl.context, ownerOf(world), { jobId: job.id }))}`;
};

/** Starts a run, and stops it after the steps that have read rows and may have written some. */
async function halfRun(world: World, random: SimRandom): Promise<void> {
  world.jobsLeft = random.pick([1, 2, 2]);
  await start(world);
  world.settle();
}

/** As the leader does it when a node is lost with the files that a step needs. */
const loseFiles: Action = async (world, random) => {
  await halfRun(world, random);
  const { nl } = world;
  const waiting = [...nl.state.ready(nl.now)];
  const parts = waiting.flatMap((job) => jobInputs(nl.state, job)).flatMap((input) => input.parts);
  const lost = new Set(parts.flatMap(({ attempt }) => attempt ?? []));
  for (const { principal, spec, ...job } of lostWork(nl.state, { waiting, lost })) {
    const jobs = [{ ...job, spec: encodeSpec(spec), rerunCause: "lost-files" } as const];
    nl.apply({ kind: "submit-jobs", jobs }, principal);
  }
  world.jobsLeft = Number.POSITIVE_INFINITY;
  return "the files of a step are lost";
};

/** The sinks keep what was loaded after the backup. */
const restore: Action = async (world, random) => {
  if (random.chance(0.5)) await halfRun(world, random);
  const backup = { bytes: encodeState(world.nl.state), ledger: structuredClone(world.ledger) };
  world.jobsLeft = Number.POSITIVE_INFINITY;
  world.pass(random.pick([0, 9]) * HOUR);
  world.ledger = backup.ledger;
  for (const run of backup.ledger.runs.values()) run.isResumed = false;
  world.nl.restore(backup.bytes);
  world.changeLeader();
  return "restore a backup";
};

/** With these, and without failures, no row is loaded twice and every success is reported. */
export const CALM_ACTIONS: readonly (readonly [number, Action])[] = [
  [8, passTime],
  [2, edit],
  [1, handOver],
  [1, changeLeader],
  [1, runNow],
  [1, runTrial],
];

export const ACTIONS: readonly (readonly [number, Action])[] = [
  ...CALM_ACTIONS,
  [10, rerun],
  [2, backfill],
  [2, rewind],
  [1, editTimes],
  [1, pause],
  [2, stall],
  [3, resume],
  [1, cancel],
  [1, remove],
  [1, loseFiles],
  [1, restore],
];

/** Also the repairs of a team, repairs with a new definition, and removals. */
export const TEAM_ACTIONS: readonly (readonly [number, Action])[] = [
  ...ACTIONS,
  [8, (world, random) => rerun(world, random, randomRepair(world, random))],
  [2, (world, random) => backfill(world, random, randomRepair(world, random))],
  [10, fixAndRerun],
  [3, recreate],
  [2, startAnew],
];
