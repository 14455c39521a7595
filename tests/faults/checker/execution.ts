import { type Check, describeTask, isFinished, repeatedUnits, type Task } from "./timeline.ts";

export const attemptsStartOnce: Check = ({ tasks }) =>
  [...Map.groupBy(tasks, ({ job, attempt }) => `${job}.${attempt}`).values()]
    .flatMap((starts) => starts.slice(1))
    .map((task) => `${describeTask(task)} is a second start of its attempt`);

export const attemptsNeverOverlap: Check = ({ tasksByJob }) =>
  [...tasksByJob.values()].flatMap((tasks) => [
    ...beyondLimit(tasks, 1).map((task) => `${describeTask(task)} overlaps an earlier attempt`),
    ...tasks
      .filter(({ fence }, at) => fence < (tasks[at - 1]?.fence ?? 0))
      .map((task) => `${describeTask(task)} has a lower fence than the task before it`),
  ]);

export const attemptsHaveReasons: Check = ({ reads, tasksByJob }) =>
  reads.flatMap(({ id, job, from, isStale }) => {
    const started = isStale ? [] : (tasksByJob.get(id) ?? []).filter((task) => task.from < from);
    const unrecorded = started.filter(
      ({ attempt, node }) => job.attempts.find(({ number }) => number === attempt)?.nodeId !== node,
    );
    const unexplained = job.attempts.filter(
      ({ number, cause }) => number > 1 && ["", "first"].includes(cause),
    );
    return [
      ...unrecorded.map((task) => `${describeTask(task)} is not in its job's record`),
      ...unexplained.map(({ number }) => `attempt ${number} of ${id} has no reason`),
    ];
  });

export const finishedMeansStopped: Check = ({ reads, tasksByJob }) =>
  reads.flatMap(({ id, job, to }) => {
    const finished = job.attempts.filter(({ state }) => isFinished(state));
    return (tasksByJob.get(id) ?? [])
      .filter(
        ({ attempt }) => isFinished(job.state) || finished.some(({ number }) => number === attempt),
      )
      .filter((task) => task.to > to)
      .map((task) => `${describeTask(task)} ran after it was recorded as finished`);
  });

export const limitsHold: Check = ({ tasks }) =>
  [...Map.groupBy(tasks, ({ group }) => group)]
    .flatMap(([group, members]) =>
      group === "" ? [] : beyondLimit(members, members[0]?.limit ?? 1),
    )
    .map((task) => `${describeTask(task)} exceeds the limit of ${task.limit} for ${task.group}`);

export const dependenciesHold: Check = (timeline) => {
  const approvals = Map.groupBy(timeline.calls("approve"), ({ operation }) => operation.request);
  return timeline.tasks.flatMap((task) => {
    const { after, needs, needsApproval, request, from } = task;
    const isApproved = approvals
      .get(request)
      ?.some((call) => call.from < from && call.reply.outcome !== "rejected");
    const unmet = [
      timeline.tasksByUnit.get(after)?.some(({ to }) => to > from) && `${after} had stopped`,
      needs !== "" && !timeline.hasSucceeded(needs, from) && `${needs} had succeeded`,
      needsApproval && !isApproved && "it was approved",
    ];
    return unmet.filter(Boolean).map((what) => `${describeTask(task)} started before ${what}`);
  });
};

export const declinedNeverStarted: Check = ({ reads, tasksByJob }) =>
  reads.flatMap(({ id, job }) => {
    const declined = job.attempts.filter(({ state }) => state === "declined");
    return (tasksByJob.get(id) ?? [])
      .filter(({ attempt }) => declined.some(({ number }) => number === attempt))
      .map((task) => `${describeTask(task)} ran, although its node gave it back`);
  });

export const onceMeansOnce: Check = ({ tasksByUnit }) =>
  [...tasksByUnit.values()]
    .flatMap((tasks) => tasks.filter(({ repeats }) => repeats === "once").slice(1))
    .map((task) => `${describeTask(task)} is a second start of a job with once`);

export const runsStartOnce: Check = (timeline) => {
  const gaps = timeline.events("scheduled").flatMap(({ request, everyMillis }) => {
    const units = (timeline.tasksByRequest.get(request) ?? []).map(({ unit }) => unit);
    const times = units.map((unit) => Date.parse(unit.slice(unit.indexOf("@") + 1)));
    return times
      .sort((a, b) => a - b)
      .filter((time, at) => time - (times[at - 1] ?? time) > everyMillis)
      .map((time) => `${request} left out the run before ${new Date(time).toISOString()}`);
  });
  return [...repeatedUnits(timeline, true), ...gaps];
};

/** The tasks that started while `limit` others were running. `tasks` is in the order of starts. */
function beyondLimit(tasks: readonly Task[], limit: number): readonly Task[] {
  let running: readonly Task[] = [];
  return tasks.filter((task) => {
    running = [...running.filter(({ to }) => to > task.from), task];
    return running.length > limit;
  });
}
