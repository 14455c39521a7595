import { ERROR_CODES } from "../../../engine/model/error-code.ts";
import { type Fault, type Reply, reportsDamage } from "../history.ts";
import {
  type Call,
  type Check,
  describeTask,
  type FaultSpan,
  isAcknowledged,
  REACH_MILLIS,
  type Task,
  type Timeline,
} from "./timeline.ts";

/** These stop the machine. What nl has reported as completed is back when the node is. */
const STOPS: readonly Fault[] = ["crash", "cut-power", "cut-power-after-exit"];

/** These can stop a task at once. */
const HARMFUL_TO_TASKS: readonly Fault[] = [...STOPS, "kill-task-host", "fill-disk", "drain"];

/** These stop a task only by costing its lease. All other faults leave the lease intact. */
const INTERRUPTIONS: readonly Fault[] = [
  ...(["partition", "partition-inbound", "partition-from-one"] as const),
  ...(["freeze-task-host", "freeze-machine", "slow-link"] as const),
];

/** The lease is 15 s, of which an election and reconnecting may take the rest. */
const INTERRUPTED_MILLIS_MAX = 5_000;

/** These can destroy the only copy of a task's output. */
const HARMFUL_TO_OUTPUT: readonly Fault[] = ["fill-disk", "damage-copies"];

const GAP = /\n\[nl: .* of this output are missing.*\]\n/g;
/** A server of e7a266bd names no cause for a gap in a single stream, even the store limit. */
const GAP_OF_OLD_SERVER = "\n[nl: parts of this output are missing]\n";

/** A living task writes a line within this time, so a later fault cannot have stopped it. */
const SILENCE_MILLIS = 5_000;

/** An agent may act on a failed write only after the disk has space again. */
const EXIT_DELAY_MILLIS = 15_000;

export const drainedMeansEmpty: Check = (timeline) =>
  timeline
    .calls("drain")
    .filter(isAcknowledged)
    .flatMap(({ operation: { node }, to: drainedAt }) => {
      const undrain = timeline
        .calls("undrain")
        .find(({ operation, from }) => operation.node === node && from > drainedAt);
      return timeline.tasks
        .filter((task) => task.node === node)
        .filter(({ from, to }) => to > drainedAt && from < (undrain?.from ?? Infinity))
        .map((task) => `${describeTask(task)} ran on a drained node`);
    });

export const tasksSurviveTheAgent: Check = (timeline) => {
  const cancelled = new Set(timeline.calls("cancel").map(({ operation }) => operation.job));
  const overloads = timeline.events("overload").map(({ atMillis }) => atMillis);
  const hasLostLease = (task: Task): boolean =>
    timeline.reads.some(({ id, job }) => {
      const attempt = id === task.job ? job.attempts[task.attempt - 1] : undefined;
      return attempt?.state === "lost" || attempt?.end === "lease-lost";
    });
  const isEndangered = (task: Task): boolean => {
    const isOverloaded = overloads.some((at) => Math.abs(at - task.lastMillis) < REACH_MILLIS);
    if (isOverloaded && hasLostLease(task)) return true;
    const recent = faultsSince(timeline, task).filter(
      ({ injectedMillis, healedMillis }) =>
        injectedMillis < task.nextMillis + SILENCE_MILLIS &&
        task.lastMillis < healedMillis + REACH_MILLIS,
    );
    const interruptedMillis = recent
      .filter(({ fault }) => INTERRUPTIONS.includes(fault))
      .reduce((sum, { injectedMillis, healedMillis }) => sum + healedMillis - injectedMillis, 0);
    return (
      interruptedMillis > INTERRUPTED_MILLIS_MAX ||
      recent.some(({ fault }) => HARMFUL_TO_TASKS.includes(fault))
    );
  };
  return timeline.tasks
    .filter((task) => task.end === null && !cancelled.has(task.job) && !isEndangered(task))
    .map((task) => `${describeTask(task)} was stopped without a cause`);
};

export const outputIsWhole: Check = (timeline) => {
  const reads = timeline.calls("read-output").flatMap((call) => {
    const { operation, reply, to } = call;
    const task = timeline.tasksByJob.get(operation.job)?.at(-1);
    if (task === undefined) return [];
    const defect = reportsLoss(timeline, call) ? "missing" : findDefect(task, reply);
    const isAccepted = defect === null || (defect !== "wrong" && mayBeLost(timeline, task, call));
    return isAccepted ? [] : [`the output of ${describeTask(task)} is ${defect} (line ${to + 1})`];
  });
  const commands = timeline
    .events("printed")
    .filter(({ text, expected }) => text !== expected)
    .map(({ position }) => `a command succeeded with the wrong output (line ${position + 1})`);
  return [...reads, ...commands];
};

export const artifactsAreWhole: Check = (timeline) =>
  timeline.calls("read-file").flatMap((call) => {
    const { operation, reply, to } = call;
    const task = timeline.tasksByJob.get(operation.job)?.at(-1);
    if (task === undefined) return [];
    const isWrong = reply.outcome === "ok" && reply.hash !== task.end?.hash;
    const isMissing = reportsLoss(timeline, call) && !mayBeLost(timeline, task, call);
    const defect = isWrong ? "wrong" : "missing";
    return isWrong || isMissing
      ? [`the artifact of ${describeTask(task)} is ${defect} (line ${to + 1})`]
      : [];
  });

export const filesAreIntact: Check = (timeline) => {
  const written = new Set(timeline.events("wrote").map(({ file, hash }) => `${file} ${hash}`));
  return timeline
    .events("received")
    .filter(({ file, hash }) => !written.has(`${file} ${hash}`))
    .map(({ file, position }) => `${file} arrived with other content (line ${position + 1})`);
};

export const serversAgree: Check = (timeline) =>
  [...Map.groupBy(timeline.events("state"), ({ index }) => index)]
    .filter(([, states]) => new Set(states.map(({ hash }) => hash)).size > 1)
    .map(([index]) => `the servers have different states at index ${index}`);

export const agentsStopOnlyForTheirDisk: Check = (timeline) =>
  timeline.events("exit").flatMap(({ node, code, error, position, atMillis }) => {
    const hasCause = timeline.faults.some(
      (span) =>
        span.node === node &&
        ["fill-disk", "corrupt-log"].includes(span.fault) &&
        span.from < position &&
        atMillis < span.healedMillis + EXIT_DELAY_MILLIS,
    );
    const isReported = error !== "" && code !== 0 && code !== ERROR_CODES.internal.exit;
    return hasCause && isReported
      ? []
      : [`${node} exited with ${code} (line ${position + 1}) ${error}`];
  });

export const limitsGiveRetryTimes: Check = (timeline) =>
  timeline.calls().flatMap(({ reply, to }) => {
    if (reply.outcome !== "rejected") return [];
    const rejection = `"${reply.message}" (line ${to + 1})`;
    if (reply.code === "internal") return [`a call failed with the internal error ${rejection}`];
    const isAtLimit = httpStatus(reply.code) === 429;
    return isAtLimit && reply.retryAfterMillis === 0 ? [`${rejection} has no time to retry`] : [];
  });

/** `missing` is a loss that nl reports. Trimming is none, because the store limit demands it. */
function findDefect({ task, end }: Task, reply: Reply): "wrong" | "missing" | null {
  if (reply.outcome !== "ok") return null;
  const lines = Array.from({ length: end?.lines ?? 0 }, (_, at) => `${task} ${at + 1}\n`);
  if (end?.item) lines.push(`item ${end.item}\n`);
  const { text = "" } = reply;
  if (text === lines.join("")) return null;
  const gaps = text.match(GAP) ?? [];
  // In the output of a single stream, the mark of a gap comes last, wherever the gap is.
  const kept = text.replace(GAP, "").match(/.*\n|.+/g) ?? [];
  const positions = kept.map((line) => lines.indexOf(line));
  const isInOrder = positions.every((position, at) => position > (positions[at - 1] ?? -1));
  if (gaps.length === 0 || !isInOrder) return "wrong";
  return gaps.every((gap) => gap.includes("(quota)")) ? null : "missing";
}

/** During a fault, the holder of an intact copy may only be out of reach. */
function reportsLoss({ faults }: Timeline, { reply, from, to }: Call): boolean {
  if (reportsDamage(reply)) return faults.every((span) => span.to < from || span.from > to);
  return reply.outcome === "rejected" && ![429, 503].includes(httpStatus(reply.code));
}

/** Whether the task's data may be missing from this read. A power cut is never a reason. */
function mayBeLost(timeline: Timeline, task: Task, { from, to, reply }: Call): boolean {
  const isHarmful = (span: FaultSpan): boolean =>
    HARMFUL_TO_OUTPUT.includes(span.fault) || (span.fault === "crash" && span.to > from);
  if (faultsSince(timeline, task).some((span) => span.from < to && isHarmful(span))) return true;
  const next = timeline
    .calls("read")
    .find((read) => read.operation.job === task.job && read.from > to && isAcknowledged(read));
  const isTrimmed = next?.reply.outcome === "ok" && next.reply.isTrimmed === true;
  if (reply.outcome === "ok") {
    const mayBeOldServer = timeline.faults.some(
      (span) => span.fault === "upgrade" && span.to > from,
    );
    return isTrimmed && mayBeOldServer && reply.text?.endsWith(GAP_OF_OLD_SERVER) === true;
  }
  // The task's node may have given up its copy for two others.
  const damaged = timeline.faults.filter(
    (span) => span.fault === "damage-copies" && span.to > task.from && span.from < to,
  );
  return isTrimmed || new Set(damaged.map(({ node }) => node)).size > 1;
}

/** The faults of the task's node that were not yet healed when it started. */
const faultsSince = ({ faults }: Timeline, task: Task) =>
  faults.filter(({ node, to }) => node === task.node && to > task.from);

const httpStatus = (code: string): number =>
  Object.entries(ERROR_CODES).find(([name]) => name === code)?.[1].http ?? 0;
