import type { Evidence, Run } from "./evidence.ts";
import { CANCELLED, SCRIPTS, type Script } from "./situations.ts";

/** One time of one script, with the processes that nl started for it. */
type Due = { readonly script: Script; readonly time: number; readonly runs: readonly Run[] };

/** For a reconnection and a start, on a busy machine. */
const START_SECONDS = 20;
/** For the report of an exit. */
const REPORT_SECONDS = 5;
/** The leader submits runs until it notices that a machine is silent. */
const SILENCE_SECONDS = 12;
/** After a reboot, a node that had tasks is admitted only when it counts as lost. */
const LOST_SECONDS = 30;
const MINUTE = 60;

/** Each way in which nl did worse than cron, or than its manual promises. */
export function violationsOf(evidence: Evidence): readonly string[] {
  const checks = [checkRepeats, checkResult, checkOmission, checkLateness];
  const ofTimes = duesOf(evidence).flatMap((due) =>
    checks.flatMap((check) => {
      const found = check(due, evidence);
      return found === null ? [] : `${due.script.name} of ${due.time} s ${found}`;
    }),
  );
  return [
    ...ofTimes,
    ...interleavings(evidence),
    ...checkCopy(evidence),
    ...checkLargeJobs(evidence),
  ];
}

/** A row of the table of results. It leaves out the cancelled script. */
export function summaryOf({ byCron, byNl, copy }: Evidence): string {
  const count = (all: readonly Run[]): string => {
    const runs = all.filter(({ script }) => script !== CANCELLED.name);
    const times = Map.groupBy(runs, ({ script, time }) => `${script} ${time}`);
    const complete = [...times.values()].filter((own) => own.some(isComplete)).length;
    const cut = runs.filter((run) => !isComplete(run)).length;
    return `${complete} complete, ${cut} cut off, ${runs.length - times.size} repeated`;
  };
  const cron = count([...byCron, ...(copy?.byCron ?? [])]);
  return `cron: ${cron}; nl: ${count([...byNl, ...(copy?.byNl ?? [])])}`;
}

const duesOf = ({ byNl }: Evidence): readonly Due[] =>
  SCRIPTS.flatMap((script) =>
    script.times.map((time) => ({
      script,
      time,
      runs: byNl.filter((run) => run.script === script.name && run.time === time),
    })),
  );

const isComplete = ({ rows }: Run): boolean => rows.at(-1) === "end";

/** Only a reboot starts a script again, and only with `on_lost: rerun` or an unreported start. */
function checkRepeats({ script, runs }: Due, evidence: Evidence): string | null {
  const [first] = runs;
  if (first === undefined) return null;
  const mayBeUnreported = first.startedAt >= evidence.situation.from - REPORT_SECONDS;
  const isAllowed = script.fields.on_lost === "rerun" || (mayBeUnreported && !script.fields.once);
  const mayRepeat = isAllowed && wasRebooted(first, evidence);
  if (runs.length <= (mayRepeat ? 2 : 1)) return null;
  return `started ${runs.length} times, at ${runs.map(({ startedAt }) => startedAt).join(" and ")} s`;
}

const wasRebooted = ({ startedAt, endedAt }: Run, { situation, disturbedAt }: Evidence): boolean =>
  situation.disturbance === "reboot" &&
  startedAt <= disturbedAt &&
  endedAt >= situation.from - REPORT_SECONDS;

/** A run has the rows and the exit code that it has under cron, and nl reports them. */
function checkResult(due: Due, evidence: Evidence): string | null {
  const { script, runs } = due;
  const run = runs.at(-1);
  const job = jobOf(due, evidence);
  if (run === undefined) return job?.state === "completed" ? "is completed without rows" : null;
  if (script === CANCELLED) return checkCancellation(script, run, evidence);
  if (job?.state === "cancelled" && wasReplaced(due, evidence)) return null;
  if (failedByReboot(script, run, evidence)) return null;
  if (job?.reason === "interrupted") return `failed as interrupted, at ${job.finishedAt} s`;
  return compareWithCron(script, run, evidence);
}

/** Like cron, nl does not repeat a run that a reboot has cut off. Its job fails, and says why. */
function failedByReboot(script: Script, run: Run, evidence: Evidence): boolean {
  const job = jobOf({ script, time: run.time }, evidence);
  if (script.fields.on_lost === "rerun" || !wasRebooted(run, evidence)) return false;
  const reasons = script.fields.once ? ["node-lost", "agent-fault"] : ["interrupted"];
  return job?.state === "failed" && reasons.includes(job.reason) && job.exitCode !== 0;
}

function compareWithCron(script: Script, run: Run, evidence: Evidence): string | null {
  const job = jobOf({ script, time: run.time }, evidence);
  const exited = evidence.byCron.filter((one) => one.script === run.script && "exitCode" in one);
  // A long outage leaves cron without a finished run of the longest script.
  const model = exited.find((one) => one.time === run.time) ?? exited[0] ?? modelOf(script);
  if (!Bun.deepEquals(run.rows, model.rows)) {
    return `wrote ${run.rows.length} rows instead of ${model.rows.length}, and is ${job?.state}`;
  }
  const state = model.exitCode === 0 ? "completed" : "failed";
  if (job?.state === state && job.exitCode === model.exitCode) return null;
  return `is ${job?.state} with exit code ${job?.exitCode}, instead of ${model.exitCode}`;
}

const modelOf = ({ seconds, exitCode }: Script) => ({
  rows: ["start", ...Array.from({ length: seconds }, (_, at) => `${at + 1}`), "end"],
  exitCode,
});

const jobOf = ({ script, time }: Omit<Due, "runs">, { jobs }: Evidence) =>
  jobs.find((job) => job.name === script.name && job.time === time);

/** An accepted cancellation decides the state. Only a reboot may have ended the job before it. */
function checkCancellation(script: Script, run: Run, evidence: Evidence): string | null {
  const stopAt = whenPresent(evidence.cancelledAt, evidence) + START_SECONDS;
  if (run.endedAt > stopAt) return `still ran at ${run.endedAt} s`;
  if (evidence.wasCancelledTooLate && failedByReboot(script, run, evidence)) return null;
  const state = jobOf({ script, time: run.time }, evidence)?.state;
  return state === "cancelled" ? null : `is ${state} instead of cancelled`;
}

/** Whether the next time was due before the run had ended, or before the leader could know that. */
function wasReplaced(due: Due, evidence: Evidence): boolean {
  const { script, time, runs } = due;
  const next = script.times.find((later) => later > time);
  if (script.fields.overlap !== "replace" || next === undefined) return false;
  const endedAt = runs.at(-1)?.endedAt ?? freeAt(due, evidence);
  return next <= whenPresent(endedAt, evidence) + REPORT_SECONDS;
}

/** A time runs, unless `overlap` or `catch_up` omits it. Then the history lists it. */
function checkOmission(due: Due, evidence: Evidence): string | null {
  const { script, time, runs } = due;
  if (runs.length > 0) return null;
  const job = jobOf(due, evidence);
  if (job?.state === "cancelled" && (script === CANCELLED || wasReplaced(due, evidence)))
    return null;
  if (job !== undefined) return `never started, and is ${job.state}`;
  if (!evidence.omitted[script.name]?.includes(time)) return "neither ran nor is listed as missed";
  const isExcused =
    overlapsEarlierRun(due, evidence) ||
    ((whenPresent(time, evidence) > time || isBehindEarlierRun(due, evidence)) &&
      isSuperseded(due, freeAt(due, evidence) + START_SECONDS, evidence));
  return isExcused ? null : "did not run";
}

/** The default of `overlap` skips such a time, unless the machine's absence has caused the overlap. */
function overlapsEarlierRun(due: Due, evidence: Evidence): boolean {
  const { script, time } = due;
  const isSkipping = script.fields.overlap === undefined && script.fields.catch_up === undefined;
  const absence = absenceOf(evidence);
  const isAbsent = absence !== null && time > absence.from + SILENCE_SECONDS && time < absence.to;
  return isSkipping && !isAbsent && isBehindEarlierRun(due, evidence);
}

const isBehindEarlierRun = ({ script, time }: Due, { byNl }: Evidence): boolean =>
  byNl.some(
    (run) => run.script === script.name && run.time < time && run.endedAt + REPORT_SECONDS > time,
  );

/** Whether `catch_up` no longer keeps a time that has not started by `now`. */
function isSuperseded({ script, time }: Due, now: number, { situation }: Evidence): boolean {
  const { catch_up: catchUp = 1, overlap } = script.fields;
  const hasLeader = situation.disturbance !== "server outage" && situation.node !== "only node";
  if (catchUp === "none") return now > time + MINUTE;
  if (catchUp === "all" || (hasLeader && (overlap === "allow" || overlap === "queue")))
    return false;
  return script.times.filter((later) => later > time && later <= now).length >= catchUp;
}

/** A run starts as soon as it can, and not after `catch_up` has dropped its time. */
function checkLateness(due: Due, evidence: Evidence): string | null {
  const [run] = due.runs;
  if (run === undefined) return null;
  const free = freeAt(due, evidence);
  if (run.startedAt > free + START_SECONDS) {
    return `started at ${run.startedAt} s, although it could at ${Math.round(free)} s`;
  }
  const absence = absenceOf(evidence);
  const wasDeferred = absence !== null && due.time > absence.from + SILENCE_SECONDS;
  if (!wasDeferred || !isSuperseded(due, absence.to - 1, evidence)) return null;
  return `started at ${run.startedAt} s, although catch_up had dropped it`;
}

/** When the machine was present, and the runs that had to go first had ended. */
function freeAt({ script, time, runs }: Due, evidence: Evidence): number {
  const startedAt = runs[0]?.startedAt ?? whenPresent(time, evidence) + START_SECONDS;
  const ends = evidence.byNl
    .filter((run) => turnOf(run.script) !== null && turnOf(run.script) === turnOf(script.name))
    .filter((run) => (run.script === script.name ? run.time < time : run.startedAt <= startedAt))
    .map(({ endedAt }) => endedAt);
  return whenPresent(Math.max(time, ...ends), evidence);
}

/** Runs with the same value take turns. */
function turnOf(name: string): string | null {
  const fields = SCRIPTS.find((script) => script.name === name)?.fields;
  return fields?.overlap === "allow" ? null : (fields?.concurrency ?? name);
}

/** The first moment from `time` on at which nl can act on the machine. */
function whenPresent(time: number, evidence: Evidence): number {
  const absence = absenceOf(evidence);
  if (absence === null || time < absence.from - REPORT_SECONDS) return time;
  const isReboot = evidence.situation.disturbance === "reboot";
  return Math.max(time, evidence.answeredAt, isReboot ? absence.from + LOST_SECONDS : 0);
}

const absenceOf = ({ situation }: Evidence) =>
  situation.disturbance === "clone" || situation.disturbance === "large jobs" ? null : situation;

function interleavings({ byNl }: Evidence): readonly string[] {
  return byNl.flatMap((run, at) =>
    byNl
      .slice(at + 1)
      .filter(({ script }) => turnOf(script) !== null && turnOf(script) === turnOf(run.script))
      .filter(({ lines }) => lines[0] < run.lines[1])
      .map(({ script, time }) => `${script} of ${time} s overlaps ${run.script} of ${run.time} s`),
  );
}

/** A copy is recognized when the original next calls, which takes a few seconds. */
function checkCopy({ copy, situation, jobs }: Evidence): readonly string[] {
  if (copy === null) return [];
  const runs = copy.byNl.map(({ script, time }) => `${script} of ${time} s ran on the copy`);
  const report = new RegExp(
    `\\b${jobs.at(-1)?.node}\\b.*\\bcopy\\b|\\bcopy\\b.*\\b${jobs.at(-1)?.node}\\b`,
  );
  const isReported = situation.to < situation.from + START_SECONDS || report.test(copy.status);
  return isReported ? runs : [...runs, "nl status does not report the copy"];
}

function checkLargeJobs({ situation, jobs }: Evidence): readonly string[] {
  if (situation.disturbance !== "large jobs") return [];
  const [first, second] = ["large-1", "large-2"].map((name) =>
    jobs.find((job) => job.name === name),
  );
  if (first?.state !== "completed" || second?.state !== "completed") {
    return [`the large jobs are ${first?.state} and ${second?.state}`];
  }
  const wait = second.startedAt - first.finishedAt;
  return wait >= 0 && wait <= START_SECONDS
    ? []
    : [`large-2 started ${wait} s after large-1 ended`];
}
