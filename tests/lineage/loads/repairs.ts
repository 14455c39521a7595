import { rerunFlow } from "../../../engine/api/flows/rerun-flow.ts";
import { cancelJob } from "../../../engine/api/jobs/cancel-job.ts";
import { getJob } from "../../../engine/api/jobs/get-job.ts";
import { removeJob } from "../../../engine/api/jobs/remove-job.ts";
import type { Caller } from "../../../engine/api/pipeline/caller.ts";
import { withSharing } from "../../../engine/api/pipeline/team-member.ts";
import { rerunJob } from "../../../engine/api/reruns/rerun-job.ts";
import type { Result } from "../../../engine/lib/result.ts";
import type { NlError } from "../../../engine/model/error-code.ts";
import { backfillSchedule } from "../../../engine/schedules/api/backfill-schedule.ts";
import { RerunFlowRequest } from "../../../proto/gen/nl/v1/flows.ts";
import { type Job, RerunJobRequest } from "../../../proto/gen/nl/v1/jobs.ts";
import {
  BackfillScheduleRequest,
  type ScheduleFiring,
} from "../../../proto/gen/nl/v1/schedules.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";
import { ALICE } from "../api-cluster.ts";
import { DAY } from "../weeks/definition.ts";
import { callerNamed } from "../weeks/world.ts";
import { TEAM_NAME } from "./definition.ts";
import {
  checkDefaults,
  checkLoadBackfill,
  checkReportBackfill,
  type DailyBackfill,
  dateIn,
} from "./invariants/commands.ts";
import { CALM, type LogLine } from "./programs.ts";
import { isDaily } from "./sources.ts";
import { isSuccess, timeText, type World } from "./world.ts";

/** Something that an operator or a machine does. The cluster is idle before and after it. */
export type Action = (world: World, random: SimRandom) => Promise<void>;

type Target = { readonly run: ScheduleFiring; readonly job: Job; readonly label: string };

export const ownerOf = ({ definition }: World): Caller => callerNamed(definition.owner);

export const answerOf = (result: Result<unknown, NlError>): string =>
  result.ok ? "ok" : result.error.message;

export const rerun: Action = async (world, random) => {
  const target = await recentJob(world, random);
  if (target === null) return;
  const { run, job, label } = target;
  const { context, newId, jobsLeft } = world.cluster;
  const [isMember, current] = [random.chance(0.25), random.chance(0.4)];
  const caller = isMember ? member(world) : ownerOf(world);
  const how = run.flowId ? random.pick(["job", "failed", "failed", "all", "only", "from"]) : "job";
  const step = job.spec?.name ?? "";
  const steps = { onlyStep: how === "only" ? step : "", fromSteps: how === "from" ? [step] : [] };
  const flow = { flow: run.flowId ?? "", newFlowId: newId(), onlyFailed: how === "failed" };
  const jobRequest = RerunJobRequest.fromPartial({
    jobId: job.id,
    newJobId: newId(),
    current,
    original: !current,
  });
  const flowRequest = RerunFlowRequest.fromPartial({
    ...flow,
    options: { current, original: !current, ...steps },
  });
  const result = await (how === "job"
    ? rerunJob(context, caller, jobRequest)
    : rerunFlow(context, caller, flowRequest));
  world.note(
    `rerun (${how}) ${label} ${JSON.stringify({ current, isMember })}: ${answerOf(result)}`,
  );
  const lines = await repair(world, random);
  if ((current || isMember) && !run.hasOwnValues && jobsLeft > 0) checkDefaults(world, lines);
};

/** `nl rerun -e TARGET=scratch`, and often the rest of the run after it. */
export const rerunToScratch: Action = async (world, random) => {
  const target = await recentJob(world, random);
  if (target?.job.spec === undefined) return;
  const { run, job, label } = target;
  const { context, newId } = world.cluster;
  const spec = { ...target.job.spec, env: { ...target.job.spec.env, TARGET: "scratch" } };
  const request = { jobId: job.id, newJobId: newId(), spec, onlyFailed: false };
  const result = await rerunJob(context, ownerOf(world), request);
  world.note(`rerun -e TARGET=scratch ${label}: ${answerOf(result)}`);
  if (result.ok) world.intervene({ kind: "reread", at: run.instant });
  await world.settle(CALM);
  if (!run.flowId || random.chance(0.3)) return;
  const rest = { flow: run.flowId, newFlowId: newId(), onlyFailed: random.chance(0.8) };
  const answer = answerOf(await rerunFlow(context, ownerOf(world), rest));
  world.note(`rerun (${rest.onlyFailed ? "failed" : "all"}): ${answer}`);
  await world.settle(CALM);
};

export const backfillLoad: Action = async (world, random) => {
  const done = await backfill(world, random, "load");
  if (done !== null && world.setup.source === "dated") checkLoadBackfill(world, done);
};

export const backfillReport: Action = async (world, random) => {
  const done = await backfill(world, random, "report");
  if (done !== null && !world.definition.times.isWeekdays) checkReportBackfill(world, done);
};

export const cancel: Action = async (world, random) => {
  const target = await recentJob(world, random);
  if (target?.job.state !== "pending") return;
  const result = await cancelJob(world.cluster.context, ownerOf(world), { jobId: target.job.id });
  world.note(`cancel ${target.label}: ${answerOf(result)}`);
  world.intervene({ kind: "cancel", at: target.run.instant });
  await world.settle();
};

export const remove: Action = async (world, random) => {
  const target = await recentJob(world, random);
  if (target === null) return;
  const result = await removeJob(world.cluster.context, ownerOf(world), { jobId: target.job.id });
  world.note(`rm ${target.label}: ${answerOf(result)}`);
  world.intervene({ kind: "remove-job", at: target.run.instant });
  await world.settle();
};

/** Null if it was rejected. */
async function backfill(
  world: World,
  random: SimRandom,
  name: string,
): Promise<DailyBackfill | null> {
  const { context, newId } = world.cluster;
  const end = world.now - random.pick([0, 0, 1, 2]) * DAY;
  const [from = "", to = ""] = [end - random.pick([1, 1, 2]) * DAY, end].map(
    (at) => `${new Date(at).toISOString().slice(0, 19)}Z`,
  );
  const isRerun = random.chance(0.35);
  const range = { name, from, to, rerun: isRerun, backfillId: newId() };
  const request = BackfillScheduleRequest.fromPartial(range);
  const caller = name === "load" && random.chance(0.25) ? member(world) : ownerOf(world);
  const succeeded =
    world.setup.source === "dated" ? await succeededDates(world) : new Set<string>();
  const preview = await backfillSchedule(context, caller, { ...request, dryRun: true });
  const result = await backfillSchedule(context, caller, request);
  world.note(`backfill ${name} ${from} ${to}${isRerun ? " --rerun" : ""}: ${answerOf(result)}`);
  if (!result.ok || !preview.ok) return null;
  world.noteEffects(preview.value.effects);
  return { preview: preview.value, succeeded, isRerun, lines: await repair(world, random) };
}

/** A stored job of one of the last runs, preferably one that has not completed. */
async function recentJob({ cluster }: World, random: SimRandom): Promise<Target | null> {
  const { history } = await cluster.get("load", { historyLimit: random.pick([1, 1, 4]) });
  const runs = history.filter(({ jobs }) => jobs.length > 0);
  if (runs.length === 0) return null;
  const run = random.pick(runs);
  const failed = run.jobs.find(({ state }) => state === "failed");
  const { id } = failed && random.chance(0.6) ? failed : random.pick(run.jobs);
  const found = await getJob(cluster.context, ALICE, { jobId: id, stale: false });
  const job = found.ok ? found.value.job : undefined;
  return job ? { run, job, label: `${job.spec?.name} of ${timeText(run.instant)}` } : null;
}

/** A colleague with whom `load` is shared. A plain snapshot has no teams, so this sets the team. */
function member({ cluster }: World): Caller {
  cluster.nl.apply({ kind: "set-team", name: TEAM_NAME, members: ["mia"] });
  const principal = { kind: "user", name: "mia", role: "submitter" } as const;
  return withSharing({ ...ALICE, principal }, cluster.context.replica);
}

/** Runs what a command has started. Often the operator has removed the cause of the failure. */
async function repair(world: World, random: SimRandom): Promise<readonly LogLine[]> {
  const count = world.log.length;
  await world.settle(isDaily(world.setup.source) || random.chance(0.5) ? CALM : world.rates);
  return world.log.slice(count);
}

async function succeededDates({ cluster }: World): Promise<Set<string>> {
  const { history } = await cluster.get("load", { historyLimit: 100 });
  const successes = history.filter(isSuccess);
  return new Set(successes.map(({ timezone = "UTC", instant }) => dateIn(timezone, instant)));
}
