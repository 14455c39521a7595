import { type JobId, mintJobId, type UnixMillis } from "../../../engine/model/ids.ts";
import { secretsOf, WHENS } from "../../../engine/model/job-spec.ts";
import type { AttemptEnd } from "../../../engine/model/run-facts.ts";
import { OVERLAPS } from "../../../engine/model/schedule.ts";
import type { CommandBody, SubmittedJob } from "../../../engine/state/command.ts";
import { bindFlow } from "../../../engine/state/flows/bind-flow.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { NOTIFICATION } from "../../../engine/state/notifications/notification.ts";
import { firingIds } from "../../../engine/state/schedules/fire-schedule.ts";
import { SCHEDULE } from "../../../engine/state/schedules/schedule.ts";
import { node, reportOf, type TestCluster } from "../../../engine/state/testing/test-cluster.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";
import { randomSpec } from "./random-spec.ts";

/** Returns null when the state offers nothing to act on. */
export type Generator = (random: SimRandom, cluster: TestCluster) => CommandBody | null;

const SCHEDULE_NAMES = ["nightly", "hourly", "weekly"];
const ENDS: readonly AttemptEnd[] = [
  "signalled",
  "timeout",
  "start-timeout",
  "oom-killed",
  "cancelled",
  "output-limit",
  "not-started",
  "no-image",
  "lease-lost",
  "drained",
  "agent-fault",
];

const mint = (random: SimRandom): JobId => mintJobId((n) => random.below(n));
const jobIds = ({ state }: TestCluster): readonly JobId[] => [...state.jobs.keys()];
const recentJob = (random: SimRandom, cluster: TestCluster): JobId =>
  random.pick([mint(random), ...jobIds(cluster).slice(-25)]);
const finishedJobs = (random: SimRandom, { state }: TestCluster): readonly JobId[] =>
  [...state.finished()].slice(0, 12).flatMap(({ id }) => (random.chance(0.5) ? [id] : []));

function submittedJob(random: SimRandom, cluster: TestCluster): SubmittedJob {
  const earlier = cluster.state.jobs.get(recentJob(random, cluster));
  if (earlier !== undefined && random.chance(0.1)) {
    return { jobId: earlier.id, spec: earlier.spec.bytes };
  }
  const level = cluster.state.featureLevel;
  const spec = randomSpec(random, level, jobIds(cluster));
  const isRerun = earlier !== undefined && level >= 3 && random.chance(0.1);
  return {
    jobId: random.chance(0.05) ? recentJob(random, cluster) : mint(random),
    spec: encodeSpec(spec),
    secrets: secretsOf(spec),
    ...(isRerun ? { rerunOf: earlier.id } : {}),
  };
}

const submitJobs: Generator = (random, cluster) => ({
  kind: "submit-jobs",
  jobs: Array.from({ length: 1 + random.below(2) }, () => submittedJob(random, cluster)),
  ...(random.chance(0.2) ? { mayUseAll: true } : {}),
});

function steps(random: SimRandom, count: number) {
  const names = ["a", "b", "c"].slice(0, count);
  return names.map((name, i) => {
    const before = names.slice(0, i).filter(() => random.chance(0.7));
    const after = before.map((job) => ({ job, when: random.pick(WHENS) }));
    return { name, spec: { ...randomSpec(random, 3, []), after } };
  });
}

const submitFlow: Generator = (random) => {
  const flow = bindFlow({ flowId: mint(random), name: "flow", jobs: steps(random, 3) });
  return flow.ok ? { kind: "submit-flow", flow: flow.value, mayUseAll: random.chance(0.2) } : null;
};

const assign: Generator = (random, { state, now }) => {
  const assignments = [...state.ready(now)].slice(0, 1 + random.below(4)).map(({ id, run }) => ({
    jobId: id,
    number: (run?.attempt ?? 0) + 1,
    nodeId: node(1 + random.below(3)),
    cause: run?.cause ?? "first",
  }));
  return assignments.length === 0 ? null : { kind: "assign-attempts", assignments };
};

/** Mostly about a live attempt; otherwise a late or repeated report. */
const report: Generator = (random, cluster) => {
  const attempts = random.chance(0.85)
    ? cluster.state.liveAttempts(node(1 + random.below(3)))
    : cluster.state.attemptsOf(recentJob(random, cluster));
  if (attempts.length === 0) return null;
  const times = { startedAt: (cluster.now - 50) as UnixMillis, finishedAt: cluster.now };
  const change = random.pick<Parameters<typeof reportOf>[1]>([
    { phase: "starting", detail: "pulling the image" },
    { phase: "running", startedAt: times.startedAt },
    { phase: "declined" },
    { ...times, end: "exited", exitCode: 0, stdoutBytes: random.below(100) },
    { ...times, end: "exited", exitCode: 0 },
    { ...times, end: "exited", exitCode: random.pick([1, 2, 124]) },
    { ...times, end: random.pick(ENDS), signal: "KILL" },
    { end: random.pick(ENDS) },
  ]);
  return { kind: "report-attempts", reports: [reportOf(random.pick(attempts), change)] };
};

const putSchedule: Generator = (random, { now }) => ({
  kind: "put-schedule",
  name: random.pick(SCHEDULE_NAMES),
  order: {
    when: random.chance(0.5)
      ? { kind: "every", everyMillis: 60_000 }
      : { kind: "cron", cron: "0 2 * * *" },
    timezone: "UTC",
    startsAt: now,
    overlap: random.pick(OVERLAPS),
    catchUpMax: random.below(3),
    jitterMillis: 0,
    jobs: steps(random, 1 + random.below(2)).map(({ name, spec }) => ({
      name,
      spec: encodeSpec(spec),
      secrets: secretsOf(spec),
    })),
  },
  paused: random.pick([null, null, false, true]),
  nextAt: (now + 60_000) as UnixMillis,
  mayUseAll: random.chance(0.3),
});

const fireSchedule: Generator = (random, { state, now }) => {
  const name = random.pick(SCHEDULE_NAMES);
  const schedule = state.records(SCHEDULE).get(name);
  if (schedule === undefined) return null;
  const cause = random.pick(["due", "due", "waiting", "asked"] as const);
  const flowId = mint(random);
  return {
    kind: "fire-schedule",
    name,
    revision: schedule.revision,
    cause,
    instant: cause === "waiting" ? (schedule.waiting[0] ?? now) : now,
    nextAt: (now + 60_000) as UnixMillis,
    missedAt: random.chance(0.1) ? ((now - 1) as UnixMillis) : null,
    jobIds: firingIds(flowId, schedule.jobs.length),
    flowId,
    mayChangeAny: random.chance(0.3),
  };
};

const scheduleTarget = (random: SimRandom) => ({
  name: random.pick(SCHEDULE_NAMES),
  mayChangeAny: random.chance(0.3),
});

/** Each with its weight. */
export const JOB_GENERATORS: readonly (readonly [number, Generator])[] = [
  [24, submitJobs],
  [3, submitFlow],
  [40, assign],
  [110, report],
  [5, (random, cluster) => ({ kind: "cancel-job", jobId: recentJob(random, cluster) })],
  [2, (random, cluster) => ({ kind: "hold-job", jobId: recentJob(random, cluster) })],
  [4, (random, cluster) => ({ kind: "release-job", jobId: recentJob(random, cluster) })],
  [3, (random, cluster) => ({ kind: "remove-job", jobId: recentJob(random, cluster) })],
  [1, (random, cluster) => ({ kind: "drop-dead-letters", jobIds: finishedJobs(random, cluster) })],
  [
    1,
    (_, { state }) => ({
      kind: "drop-notices",
      ids: [...state.records(NOTIFICATION).keys()].slice(0, 3),
    }),
  ],
  [
    3,
    (random, cluster) => ({
      kind: "collect-jobs",
      jobIds: finishedJobs(random, cluster),
      rule: random.pick(["age", "room", "request"] as const),
    }),
  ],
  [3, putSchedule],
  [8, fireSchedule],
  [1, (random) => ({ kind: "remove-schedule", ...scheduleTarget(random) })],
  [
    1,
    (random) => ({ kind: "pause-schedule", paused: random.chance(0.4), ...scheduleTarget(random) }),
  ],
];
