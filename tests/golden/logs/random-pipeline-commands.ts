import { PIPELINES_LEVEL } from "../../../engine/model/feature-level.ts";
import type { UnixMillis } from "../../../engine/model/ids.ts";
import { BACKFILL, WHOLE_RUNS } from "../../../engine/schedules/state/backfill.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import { bindFlow } from "../../../engine/state/flows/bind-flow.ts";
import { FLOW, RUNNING_FLOW } from "../../../engine/state/flows/flow.ts";
import { specOf } from "../../../engine/state/jobs/spec-of.ts";
import { USERS } from "./random-cluster-commands.ts";
import { type Generator, mint, recentJob, SCHEDULE_NAMES } from "./random-job-commands.ts";

const MINUTE = 60_000;

const fanOut: Generator = (random, cluster) => ({
  kind: "fan-out",
  jobId: random.pick([recentJob(random, cluster), ...cluster.state.waits.forItems]),
  items: ["n1", "n2", "n3"].slice(0, random.below(4)),
  error: random.chance(0.15) ? "the result is not a list" : "",
});

const timeOutPending: Generator = (random, cluster) => {
  const ids = [recentJob(random, cluster), ...cluster.state.waits.overdue(cluster.now)];
  return { kind: "time-out-pending", jobs: ids.map((jobId) => ({ jobId, detail: "no node" })) };
};

const timeOutFlow: Generator = (random, { state }) => ({
  kind: "time-out-flow",
  flowId: random.pick([mint(random), ...state.records(RUNNING_FLOW).keys()]),
});

/** Runs the last steps of a finished flow again, and keeps the others. */
const rerunSteps: Generator = (random, { state }) => {
  const finished = [...state.records(FLOW).values()].filter(
    ({ id }) => !state.records(RUNNING_FLOW).has(id),
  );
  if (state.featureLevel < PIPELINES_LEVEL || finished.length === 0) return null;
  const original = random.pick(finished);
  const members = original.jobs.slice(-1 - random.below(2));
  const names = new Map<string, string>(members.map(({ name, jobId }) => [jobId, name]));
  const jobs = members.flatMap(({ name, jobId }) => {
    const job = state.jobs.get(jobId);
    if (job === undefined) return [];
    const spec = specOf(job.spec);
    const after = spec.after.map(({ job, when }) => ({ job: names.get(job) ?? job, when }));
    return { name, spec: { ...spec, after }, rerunOf: jobId };
  });
  const flow = bindFlow({ flowId: mint(random), name: original.name, jobs });
  if (!flow.ok || jobs.length < members.length) return null;
  return { kind: "submit-flow", flow: { ...flow.value, rerunOf: original.id }, mayUseAll: true };
};

export const startBackfill: Generator = (random, { state, now }) => {
  const schedule = state.records(SCHEDULE).get(random.pick(SCHEDULE_NAMES));
  if (schedule === undefined) return null;
  const { id: name, revision, when, timezone, startsAt, history } = schedule;
  const from = random.pick([now, ...history.map(({ instant }) => instant)]);
  const range = { from, to: (from + 2 * MINUTE) as UnixMillis, total: 3 };
  const options = { maxParallel: 1 + random.below(2), rerun: random.chance(0.3) };
  const plan = {
    backfillId: mint(random),
    when,
    timezone,
    startsAt,
    ...range,
    ...options,
    ...WHOLE_RUNS,
  };
  return { kind: "start-backfill", name, revision, plan };
};

const advanceBackfill: Generator = (random, { state }) => {
  const backfill = state.records(BACKFILL).get(random.pick(SCHEDULE_NAMES));
  if (backfill === undefined) return null;
  const { id: name, backfillId, nextAt: instant, to } = backfill;
  const nextAt = instant === null || instant >= to ? null : ((instant + MINUTE) as UnixMillis);
  return { kind: "advance-backfill", name, backfillId, instant, nextAt, runId: mint(random) };
};

const cancelBackfill: Generator = (random, { state }) => {
  const name = random.pick(SCHEDULE_NAMES);
  const backfillId = state.records(BACKFILL).get(name)?.backfillId ?? mint(random);
  return { kind: "cancel-backfill", name, backfillId, mayChangeAny: random.chance(0.5) };
};

const recordDelivery: Generator = (random) => ({
  kind: "record-delivery",
  receiver: `receiver-${random.below(3)}`,
  owner: `user/${random.pick(USERS)}`,
  host: "chat.example",
  problem: random.pick(["", "HTTP 503", "timed out"]),
  retryAfterMillis: 5_000,
  dropped: random.below(2),
});

/** The commands of `PIPELINES_LEVEL`, each with its weight. */
export const PIPELINE_GENERATORS: readonly (readonly [number, Generator])[] = [
  [3, fanOut],
  [2, timeOutPending],
  [2, timeOutFlow],
  [2, rerunSteps],
  [2, startBackfill],
  [6, advanceBackfill],
  [1, cancelBackfill],
  [2, () => ({ kind: "review-alerts", names: SCHEDULE_NAMES })],
  [1, recordDelivery],
];
