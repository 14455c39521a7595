import { type JobId, slurmJobId } from "../../../engine/model/ids.ts";
import { formatReceived } from "../../../engine/model/wire/input-checksum.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import { bindFlow } from "../../../engine/state/flows/bind-flow.ts";
import { FLOW, RUNNING_FLOW } from "../../../engine/state/flows/flow.ts";
import { encodeSpec } from "../../../engine/state/jobs/spec-codec.ts";
import { LATEST_RESERVATION, SLURM_IDS } from "../../../engine/state/slurm/slurm-ids.ts";
import { reportOf, specWith } from "../../../engine/state/testing/test-cluster.ts";
import { initialMember } from "./random-cluster-commands.ts";
import { type Generator, mint, putSchedule, SCHEDULE_NAMES } from "./random-job-commands.ts";
import { pickOrOmit } from "./random-spec.ts";
import { setResource } from "./random-store-commands.ts";
import { firingFields } from "./random-v1-job-commands.ts";

const HOUR = 3_600_000;
const PROJECTS = ["etl", "reports"];

/** By this level, the names for new servers are used up. */
const setRaftRole: Generator = (random) => ({
  kind: "set-seat",
  nodeId: initialMember(random),
  seat: random.pick(["voter", "voter", "learner"] as const),
});

const changeDrain: Generator = (random, { state }) => {
  const draining = [...state.nodes.values()].filter(({ drain }) => drain !== null);
  return {
    kind: "drain-node",
    nodeId: random.pick([initialMember(random), ...draining.map(({ id }) => id)]),
    deadlineMillis: 120_000,
    message: "new kernel",
    ...random.pick([{ keepDeadline: true }, { keepMessage: true }, { noDeadline: true }] as const),
  };
};

const cancelWaitingRun: Generator = (random, { state, now }) => {
  const schedule = state.records(SCHEDULE).get(random.pick(SCHEDULE_NAMES));
  if (schedule === undefined) return null;
  const { id: name, waiting, blocked = [] } = schedule;
  const instant = random.pick([now, ...waiting, ...blocked.map(({ at }) => at)]);
  return { kind: "cancel-waiting-run", name, instant, mayChangeAny: random.chance(0.8) };
};

const rejectDelivery: Generator = (random) => ({
  kind: "reject-delivery",
  name: random.pick(SCHEDULE_NAMES),
  detail: "the body is too large",
});

const putScheduleInProject: Generator = (random, cluster) => {
  const command = putSchedule(random, cluster);
  if (command?.kind !== "put-schedule") return null;
  const ahead = random.chance(0.5) && { timeAheadMillis: HOUR };
  return { ...command, project: random.pick(PROJECTS), ...ahead };
};

const putTemplateInProject: Generator = (random) => ({
  kind: "put-template",
  name: `template-${random.below(3)}`,
  definition: `run: echo ${random.below(3)}`,
  project: random.pick(PROJECTS),
});

const setResourceInProject: Generator = (random, cluster) => {
  const command = setResource(random, cluster);
  return command?.kind === "set-resource" ? { ...command, project: random.pick(PROJECTS) } : null;
};

const runWithOwnValues: Generator = (random, { state, now }) => {
  const schedule = state.records(SCHEDULE).get(random.pick(SCHEDULE_NAMES));
  if (schedule === undefined) return null;
  const firing = firingFields(schedule, mint(random), now);
  return { ...firing, cause: "asked", instant: now, jobs: schedule.jobs };
};

/** Reruns a step of a recent flow on its own, which changes the outcome of that flow. */
const rerunStep: Generator = (random, { state }) => {
  const steps = [...state.records(FLOW).values()].slice(-10).flatMap(({ jobs }) => jobs);
  const finished = new Set<JobId>([...state.finished()].map(({ id }) => id));
  const candidates = steps.filter(({ jobId }) => finished.has(jobId));
  const job = candidates.length === 0 ? undefined : state.jobs.get(random.pick(candidates).jobId);
  if (job === undefined) return null;
  const rerunCause = pickOrOmit(random, ["forced", "lost-files"] as const);
  const again = { jobId: mint(random), spec: job.spec.bytes, rerunOf: job.id };
  return { kind: "submit-jobs", jobs: [{ ...again, ...(rerunCause && { rerunCause }) }] };
};

/** Repeats a partial rerun that has not finished. */
export const rerunFlowTwice: Generator = (random, { state }) => {
  const running = [...state.records(RUNNING_FLOW).values()].findLast(
    ({ progress }) => progress?.rerunOf,
  );
  const original = state.records(FLOW).get(running?.progress?.rerunOf ?? "");
  const step = running?.jobs
    .map(({ name, jobId }) => ({ name, job: state.jobs.get(jobId) }))
    .find(({ job }) => job?.links?.flow === running.id && job.links.rerunOf);
  const rerunOf = step?.job?.links?.rerunOf;
  if (original === undefined || step === undefined || !rerunOf) return null;
  const jobs = [{ name: step.name, spec: specWith(), rerunOf }];
  const flow = bindFlow({ flowId: mint(random), name: original.name, jobs });
  if (!flow.ok) return null;
  return { kind: "submit-flow", flow: { ...flow.value, rerunOf: original.id }, mayUseAll: true };
};

/** Few attempts are assigned ahead, so a recall of random ones may never have an effect. */
const recallQueued: Generator = (_, { state }) => {
  const live = [...state.nodes.keys()].flatMap((id) => state.liveAttempts(id));
  const ahead = live.filter(
    (one) => one.state === "assigned" && one.ahead !== "" && !one.isRecalled,
  );
  return ahead.length === 0
    ? null
    : { kind: "recall-attempts", attemptIds: ahead.slice(0, 1).map(({ id }) => id) };
};

const removeRerun: Generator = (random, { state }) => {
  const reruns = [...state.finished()].filter(({ rerunCause }) => rerunCause !== undefined);
  if (reruns.length === 0) return null;
  const { id, links } = random.pick(reruns.slice(-10));
  return { kind: "remove-job", jobId: random.pick([id, links?.rerunOf || id]) };
};

/** Submits an id that is reserved for an element, not for a job. */
const takeSlurmId: Generator = (_, { state }) => {
  const reserved = state.records(SLURM_IDS).get(LATEST_RESERVATION);
  if (reserved === undefined) return null;
  const job = { jobId: slurmJobId(reserved.first + 1), spec: encodeSpec(specWith()) };
  return { kind: "submit-jobs", jobs: [job] };
};

const reportReceivedInput: Generator = (random, { state, now }) => {
  const [attempt] = state.liveAttempts(initialMember(random));
  if (attempt === undefined) return null;
  const receivedInput = formatReceived({ bytes: 4, crc: 7, isWhole: random.chance(0.5) });
  const exit = { startedAt: now, finishedAt: now, end: "exited", exitCode: 0 } as const;
  return { kind: "report-attempts", reports: [reportOf(attempt, { ...exit, receivedInput })] };
};

/** What feature level 8 adds, each with its weight. A pause is short, so that jobs still run. */
export const LEVEL_8_GENERATORS: readonly (readonly [number, Generator])[] = [
  [1, () => ({ kind: "pause-cluster", message: "storage upgrade" })],
  [12, () => ({ kind: "resume-cluster" })],
  [1, setRaftRole],
  [2, changeDrain],
  [4, (random) => ({ kind: "undrain-node", nodeId: initialMember(random), hasFailures: true })],
  [4, cancelWaitingRun],
  [1, rejectDelivery],
  [2, putScheduleInProject],
  [1, putTemplateInProject],
  [1, setResourceInProject],
  [4, runWithOwnValues],
  [4, rerunStep],
  [2, rerunFlowTwice],
  [10, recallQueued],
  [2, removeRerun],
  [1, takeSlurmId],
  [2, reportReceivedInput],
];
