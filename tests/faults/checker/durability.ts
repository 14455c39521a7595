import {
  type Call,
  type Check,
  describeTask,
  type FaultSpan,
  isAcknowledged,
  isFinished,
  REACH_MILLIS,
  repeatedUnits,
  type Task,
  type Timeline,
} from "./timeline.ts";

/** The age of a stale read and the client's clock are each rounded. */
const AGE_TOLERANCE_MILLIS = 50;

/** Of `task.sh`. Its other failures always have a retry left. */
const DISK_FULL_EXIT_CODE = 2;

/** The workload's files that fit into a node's store, next to its uploads. */
const STORE_FILES = 4;

const MISSING_CODES = ["not_found", "expired"];

export const submissionsSurvive: Check = (timeline) => {
  const ends = new Map(timeline.events("finished").map((event) => [event.request, event]));
  const cancels = timeline.calls("cancel").filter(({ reply }) => reply.outcome !== "rejected");
  const lostTooOften = new Set(
    timeline.reads.filter(({ job }) => job.reason === "lost-too-often").map(({ id }) => id),
  );
  return [...acknowledgements(timeline).values()].flatMap((call) => {
    const { request, units, mayFail } = call.operation;
    const end = ends.get(request);
    if (end === undefined) return [`${request} was acknowledged, and never finished`];
    const { state } = end;
    if (state === "completed") {
      const missing = units.filter((unit) => !timeline.hasSucceeded(unit));
      return missing.map((unit) => `${request} completed, but no task of ${unit} succeeded`);
    }
    const id = submittedId(call);
    const tasks = timeline.tasksByRequest.get(request) ?? [];
    const hasCause =
      state === "cancelled"
        ? cancels.some(({ operation }) => operation.job === id)
        : tasks.at(-1)?.end?.code === DISK_FULL_EXIT_CODE ||
          [id, ...tasks.map(({ job }) => job)].some((job) => lostTooOften.has(job)) ||
          tasks.some((task) => hasFailedAtFullStore(timeline, task, end.position)) ||
          tasks.some((task) => hasFailedOnFullDisk(timeline, task, end.position)) ||
          (mayFail && wasDisturbed(timeline, call, end.atMillis));
    return hasCause ? [] : [`${request} is ${state} without a cause`];
  });
};

/** As `nl help large-files` states. nl's reason counts only if that disk was full at the time. */
function hasFailedOnFullDisk({ reads, faults }: Timeline, task: Task, finishedAt: number): boolean {
  const isReported = reads.some(
    ({ id, job }) => id === task.job && /artifacts: cannot save them: .*ENOSPC/.test(job.detail),
  );
  const isCause = ({ fault, node, from, to }: FaultSpan): boolean =>
    fault === "fill-disk" && node === task.node && from < finishedAt && task.to < to;
  return isReported && faults.some(isCause);
}

/** nl's reason counts only if the files of unfinished requests could fill a store. */
function hasFailedAtFullStore(timeline: Timeline, task: Task, finishedAt: number): boolean {
  const isReported = timeline.reads.some(
    ({ id, job }) => id === task.job && job.detail.includes("(store-limit)"),
  );
  if (!isReported) return false;
  const earlier = timeline.events("finished").filter(({ position }) => position < task.to);
  const finished = new Set(earlier.map(({ request }) => request));
  const units = timeline
    .calls("submit")
    .filter(({ operation, from }) => from < finishedAt && !finished.has(operation.request))
    .flatMap(({ operation }) => operation.units);
  const hasFile = (unit: string): boolean =>
    (timeline.tasksByUnit.get(unit) ?? []).some(({ end, to }) => end?.hash && to < finishedAt);
  return new Set(units.filter((unit) => unit !== task.unit && hasFile(unit))).size >= STORE_FILES;
}

export const idsAreStable: Check = (timeline) => {
  const byRequest = Map.groupBy(timeline.calls("submit"), ({ operation }) => operation.request);
  const changed = [...byRequest].filter(([, calls]) => {
    const ids = calls.flatMap(({ reply }) => (reply.outcome === "ok" ? [reply.id] : []));
    return new Set(ids).size > 1;
  });
  const accepted = timeline
    .calls("submit-conflicting")
    .filter((call) => isAcknowledged(call) || timeline.tasksByRequest.has(call.operation.request));
  return [
    ...changed.map(([request]) => `${request} was acknowledged with different ids`),
    ...accepted.map(({ operation }) => `${operation.request} was accepted under a used id`),
    ...repeatedUnits(timeline, false),
  ];
};

export const resultsAreFinal: Check = (timeline) => {
  const results = new Map<string, string>();
  const isChanged = (key: string, result: readonly unknown[]): boolean => {
    if (!results.has(key)) results.set(key, JSON.stringify(result));
    return results.get(key) !== JSON.stringify(result);
  };
  return timeline.reads.flatMap(({ id, job, to }) => {
    // The result of a lost attempt can still arrive while its job waits for the next one.
    const isOpen = job.state === "pending" && job.attempts.at(-1)?.state === "lost";
    const changes = [
      isFinished(job.state) && isChanged(id, [job.state, job.exitCode, job.finishedAt]),
      ...(isOpen ? job.attempts.slice(0, -1) : job.attempts).map(
        ({ number, state, end, exitCode }) =>
          isFinished(state) && isChanged(`${id}.${number}`, [state, end, exitCode]),
      ),
    ];
    return changes.includes(true) ? [`a result of ${id} changed (line ${to + 1})`] : [];
  });
};

export const resultsAreTrue: Check = ({ reads, tasksByJob }) =>
  reads.flatMap(({ id, job, to }) =>
    job.attempts.flatMap(({ number, end, exitCode }) => {
      const isLast = number === job.attempts.length;
      const isSuccess =
        (end === "exited" && exitCode === 0) || (isLast && job.state === "completed");
      const task = tasksByJob.get(id)?.find(({ attempt }) => attempt === number);
      if (!isSuccess || task?.end?.code === 0) return [];
      return [`attempt ${number} of ${id} is recorded as a success, but was none (line ${to + 1})`];
    }),
  );

export const cancellationsHold: Check = (timeline) => {
  const completed = new Set(
    timeline.reads.filter(({ job }) => job.state === "completed").map(({ id }) => id),
  );
  return timeline
    .calls("cancel")
    .filter((call) => isAcknowledged(call) && completed.has(call.operation.job))
    .map(
      ({ operation }) => `${operation.job} completed, although its cancellation was acknowledged`,
    );
};

export const readsAreCurrent: Check = (timeline) => {
  const submitted = submissionsById(timeline);
  const removals = new Map(timeline.calls("remove").map((call) => [call.operation.job, call]));
  const finished = timeline.reads.filter(({ job }) => isFinished(job.state));
  const finishedAt = Map.groupBy(finished, ({ id }) => id);
  const findMissed = ({
    operation: { job: id },
    reply,
    from,
    to,
  }: Call<"read">): string | false => {
    const removal = removals.get(id);
    if (reply.outcome === "ok") {
      if (removal && isAcknowledged(removal) && removal.to < from) return "removal";
      const wasFinished = (finishedAt.get(id) ?? []).some((earlier) => earlier.to < from);
      return wasFinished && !isFinished(reply.job?.state ?? "") && "end";
    }
    const isMissing = reply.outcome === "rejected" && MISSING_CODES.includes(reply.code);
    const mayBeRemoved = removal && removal.from < to && removal.reply.outcome !== "rejected";
    return isMissing && knownSince(id) < from && !mayBeRemoved && "submission";
  };
  const knownSince = (id: string): number =>
    Math.min(submitted.get(id)?.to ?? Infinity, timeline.tasksByJob.get(id)?.[0]?.from ?? Infinity);
  return timeline.calls("read").flatMap((call) => {
    const missed = findMissed(call);
    const read = `the read of ${call.operation.job} in line ${call.from + 1}`;
    return missed ? [`${read} missed its ${missed}`] : [];
  });
};

export const staleReadsHaveAge: Check = (timeline) => {
  const finished = timeline
    .calls("read")
    .filter(({ reply }) => reply.outcome === "ok" && isFinished(reply.job?.state ?? ""));
  const finishedAt = Map.groupBy(finished, ({ operation }) => operation.job);
  return timeline.calls("read-stale").flatMap(({ operation, reply, from, sentMillis }) => {
    const read = `the stale read of ${operation.job} in line ${from + 1}`;
    if (reply.outcome === "rejected" && reply.code === "no_leader")
      return [`${read} needed a leader`];
    if (reply.outcome !== "ok" || reply.job === undefined) return [];
    if (reply.ageMillis === undefined) return [`${read} has no age`];
    const knownMillis = finishedAt.get(operation.job)?.[0]?.repliedMillis ?? Infinity;
    const isOlder = sentMillis - knownMillis > reply.ageMillis + AGE_TOLERANCE_MILLIS;
    return isOlder && !isFinished(reply.job.state) ? [`${read} is older than its age`] : [];
  });
};

export const rejectionsHaveNoEffect: Check = (timeline) => {
  const byRequest = Map.groupBy(timeline.calls("submit"), ({ operation }) => operation.request);
  const ran = [...byRequest]
    .filter(([, calls]) => calls.every(({ reply }) => reply.outcome === "rejected"))
    .flatMap(([request]) => timeline.tasksByRequest.get(request) ?? []);
  const cancelled = new Set(
    timeline.reads.filter(({ job }) => job.state === "cancelled").map(({ id }) => id),
  );
  const cancels = timeline
    .calls("cancel")
    .filter(({ operation, reply }) => reply.outcome === "rejected" && cancelled.has(operation.job));
  return [
    ...ran.map((task) => `${describeTask(task)} ran, although it was rejected`),
    ...cancels.map(({ operation }) => `${operation.job} was cancelled by a rejected request`),
  ];
};

/**
 * Whether a fault or an overload can explain a failure. For a job, that is a recent fault of its
 * node. A flow depends on stored files, which any earlier fault may have destroyed.
 */
function wasDisturbed(timeline: Timeline, call: Call<"submit">, endMillis: number): boolean {
  const sinceMillis = call.sentMillis - REACH_MILLIS;
  const isOverloaded = timeline
    .events("overload")
    .some(({ atMillis }) => sinceMillis < atMillis && atMillis < endMillis + REACH_MILLIS);
  const read = timeline.reads.findLast(({ id, isStale }) => id === submittedId(call) && !isStale);
  const isRelevant = ({ node, healedMillis }: FaultSpan): boolean =>
    read === undefined || (node === read.job.attempts.at(-1)?.nodeId && sinceMillis < healedMillis);
  return (
    isOverloaded ||
    timeline.faults.some((fault) => fault.injectedMillis < endMillis && isRelevant(fault))
  );
}

const submittedId = ({ reply }: Call<"submit">): string =>
  (reply.outcome === "ok" && reply.id) || "";

/** The first acknowledged call of each request. */
function acknowledgements(timeline: Timeline): ReadonlyMap<string, Call<"submit">> {
  const calls = timeline.calls("submit").filter(isAcknowledged).toReversed();
  return new Map(calls.map((call) => [call.operation.request, call]));
}

function submissionsById(timeline: Timeline): ReadonlyMap<string, Call<"submit">> {
  const calls = [...acknowledgements(timeline).values()];
  return new Map(calls.map((call) => [submittedId(call), call]));
}
