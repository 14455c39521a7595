import {
  FLOWS_LEVEL,
  PIPELINES_LEVEL,
  STORE_LEVEL,
  V1_LEVEL,
} from "../../../engine/model/feature-level.ts";
import { type JobId, mintJobId, type UnixMillis } from "../../../engine/model/ids.ts";
import { CONDITIONS, secretsOf, WHENS } from "../../../engine/model/job-spec.ts";
import type { AttemptEnd } from "../../../engine/model/jobs/run-facts.ts";
import { SHUTDOWN_DETAIL } from "../../../engine/model/node/shutdown.ts";
import { OVERLAPS } from "../../../engine/schedules/model/schedule.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import { firingIds } from "../../../engine/schedules/state/start-run.ts";
import type { AttemptReport, CommandBody, SubmittedJob } from "../../../engine/state/command.ts";
import { bindFlow, type NamedSpec } from "../../../engine/state/flows/bind-flow.ts";
import { grownMemoryOf } from "../../../engine/state/jobs/attempts/grow-memory.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { NOTIFICATION } from "../../../engine/state/notifications/notification.ts";
import { node, reportOf, type TestCluster } from "../../../engine/state/testing/test-cluster.ts";
import type { SimRandom } from "../../sim/world/sim-random.ts";
import { pickOrOmit, randomSpec } from "./random-spec.ts";

/** Returns null when the state offers nothing to act on. */
export type Generator = (random: SimRandom, cluster: TestCluster) => CommandBody | null;

export const SCHEDULE_NAMES = ["nightly", "hourly", "weekly"];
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

export const mint = (random: SimRandom): JobId => mintJobId((n) => random.below(n));
const jobIds = ({ state }: TestCluster): readonly JobId[] => [...state.jobs.keys()];
export const recentJob = (random: SimRandom, cluster: TestCluster): JobId =>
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

export function randomSteps(random: SimRandom, level: number, count: number): readonly NamedSpec[] {
  const names = ["a", "b", "c"].slice(0, count);
  const conditions = level < V1_LEVEL ? WHENS : CONDITIONS;
  return names.map((name, i) => {
    const before = names.slice(0, i).filter(() => random.chance(0.7));
    const after = before.map((job) => ({ job, when: random.pick(conditions) }));
    const spec = { ...randomSpec(random, Math.max(level, FLOWS_LEVEL), []), after };
    if (level < PIPELINES_LEVEL) return { name, spec };
    const isFinally = i > 0 && i === count - 1 && random.chance(0.3);
    const flowTimeoutMillis = random.pick([0, 0, 0, 120_000]);
    return { name, spec: { ...spec, isFinally, flowTimeoutMillis } };
  });
}

const submitFlow: Generator = (random, { state }) => {
  const jobs = randomSteps(random, state.featureLevel, 3);
  const flow = bindFlow({ flowId: mint(random), name: "flow", jobs });
  if (!flow.ok) return null;
  const described = { ...flow.value, description: pickOrOmit(random, ["Loads the data"]) };
  return {
    kind: "submit-flow",
    flow: state.featureLevel < V1_LEVEL ? flow.value : described,
    mayUseAll: random.chance(0.2),
  };
};

const release: Generator = (random, cluster) => {
  const held = [...cluster.state.jobs.values()].filter(({ reason }) => reason === "held");
  const jobId = random.pick([recentJob(random, cluster), ...held.map(({ id }) => id)]);
  return { kind: "release-job", jobId };
};

const assign: Generator = (random, { state, now }) => {
  // Not only the head of the queue, which may wait for a resource that never becomes free.
  const ready = [...state.ready(now)];
  const first = random.chance(0.5) ? 0 : random.below(ready.length + 1);
  const assignments = ready.slice(first, first + 1 + random.below(4)).map(({ id, run, spec }) => ({
    jobId: id,
    number: (run?.attempt ?? 0) + 1,
    nodeId: node(1 + random.below(3)),
    cause: run?.cause ?? "first",
    grownMemoryBytes: grownMemoryOf(spec),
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
  const change = random.pick<Partial<AttemptReport>>([
    { phase: "starting", detail: "pulling the image" },
    { phase: "running", startedAt: times.startedAt },
    { phase: "declined" },
    { ...times, end: "exited", exitCode: 0, stdoutBytes: random.below(100) },
    { ...times, end: "exited", exitCode: 0 },
    { ...times, end: "exited", exitCode: random.pick([1, 2, 124]) },
    { ...times, end: random.pick(ENDS), signal: "KILL" },
    { end: random.pick(ENDS) },
    ...(cluster.state.featureLevel < STORE_LEVEL ? [] : measuredEnds(random, times)),
    ...(cluster.state.featureLevel < V1_LEVEL ? [] : v1Ends(times)),
  ]);
  return { kind: "report-attempts", reports: [reportOf(random.pick(attempts), change)] };
};

function measuredEnds(
  random: SimRandom,
  times: Partial<AttemptReport>,
): readonly Partial<AttemptReport>[] {
  const use = { ...times, cpuTimeMillis: 40, throttledMillis: 5, peakMemoryBytes: 2 ** 25 };
  return [
    { ...use, end: "exited", exitCode: 0, driver: "bubblewrap", stderrBytes: random.below(100) },
    { ...use, end: "oom-killed", memoryAvailableBytes: pickOrOmit(random, [100 * 2 ** 20]) },
  ];
}

const v1Ends = (times: Partial<AttemptReport>): readonly Partial<AttemptReport>[] => [
  { ...times, end: "exited", exitCode: 0, imageDigest: `sha256:${"e".repeat(64)}` },
  { ...times, end: "drained", detail: SHUTDOWN_DETAIL },
];

export const putSchedule: Generator = (random, { state, now }) => ({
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
    jobs: randomSteps(random, state.featureLevel, 1 + random.below(2)).map(({ name, spec }) => ({
      name,
      spec: encodeSpec(spec),
      secrets: secretsOf(spec),
    })),
  },
  paused: random.pick([null, null, false, true]),
  nextAt: (now + 60_000) as UnixMillis,
  mayUseAll: random.chance(0.3),
  ...(state.featureLevel >= PIPELINES_LEVEL && {
    alert: {
      noSuccessForMillis: random.pick([0, 300_000]),
      runningForMillis: random.pick([0, 60_000]),
    },
    takeOver: random.chance(0.2),
    ...(random.chance(0.3) && { parameters: '{"day":{}}', source: "[]" }),
  }),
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
  [4, release],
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
  // Rare, so that a schedule outlives its recent firings.
  [
    1,
    (random) =>
      random.chance(0.3) ? { kind: "remove-schedule", ...scheduleTarget(random) } : null,
  ],
  [
    1,
    (random) => ({ kind: "pause-schedule", paused: random.chance(0.4), ...scheduleTarget(random) }),
  ],
];
