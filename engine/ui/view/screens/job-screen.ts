import type { Attempt, Job } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import { fit, fitRight, formatBytes, formatClock, formatTimeOfDay } from "../format.ts";
import type { Scene } from "../frame.ts";
import { formatLabels } from "../job-columns.ts";
import {
  commandText,
  jobTimeText,
  jobTitle,
  runtimeText,
  stateText,
  stateTone,
} from "../job-rows.ts";
import { bold, EMPTY_LINE, type Line, plainLine, rule, span, spread } from "../line.ts";
import { logLines } from "../logs/log-lines.ts";
import type { Model } from "../model.ts";
import { isOffered } from "../offered-keys.ts";
import { originText } from "../runs/run-text.ts";
import { findJob } from "../selection.ts";
import { CHROME_ROWS, type UiState } from "../ui-state.ts";
import { jobUsageLines } from "../usage/usage-lines.ts";
import { waitReason } from "../wait-reasons.ts";

const ATTEMPTS_MAX = 4;
/** Of a failed job, including the title of its output. */
const LOG_ROWS_MIN = 7;

/** The job screen: details, attempts and live output. */
export function jobScreen(scene: Scene, rows: number): readonly Line[] {
  const { model, ui } = scene;
  const job = detailedJob(ui, model, ui.jobId);
  if (job === undefined) return [EMPTY_LINE, plainLine(`   ${ui.jobId} no longer exists`, "warn")];
  const { above, below } = aroundLog(job, scene);
  return [...above, ...logLines(scene, job, rows - above.length - below.length), ...below];
}

type AroundLog = { readonly above: readonly Line[]; readonly below: readonly Line[] };

/** A failed job begins with its exit code and output, and its details get the rows that are left. */
function aroundLog(job: Job, scene: Scene): AroundLog {
  const { ui, model, size } = scene;
  const title = bold(` ${job.id}  ${jobTitle(job)}`);
  if (ui.isLogAlone)
    return { above: [[span(" "), ...stateLine(job, scene), span(" "), title]], below: [] };
  const state = [span(" "), ...stateLine(job, scene)];
  const why = waitReason(job, model);
  const notes = [
    ...(why === "" ? [] : [plainLine(` ${why}`, "warn")]),
    ...newerRunLines(job),
    ...failedRunLines(job, model),
  ];
  const [details, table] = [facts(job, scene), attempts(job, scene)];
  if (job.state !== "failed") {
    return {
      above: [[title], state, ...details, ...notes, EMPTY_LINE, ...table, EMPTY_LINE],
      below: [],
    };
  }
  const repair = isOffered(scene, "rerun", job) ? [span("  r rerun ", "accent")] : [];
  const above = [[title], spread(state, repair, size.columns), ...notes];
  const left = Math.max(0, size.rows - CHROME_ROWS - above.length - LOG_ROWS_MIN);
  return { above, below: [rule(size.columns), ...details, ...table].slice(0, left) };
}

/** Rows available for the output, including its title. */
export function logRows(scene: Scene): number {
  const { model, ui, size } = scene;
  const job = detailedJob(ui, model, ui.jobId);
  const { above = [], below = [] } = job === undefined ? {} : aroundLog(job, scene);
  return size.rows - CHROME_ROWS - above.length - below.length;
}

/** A job's row, with its attempts and full spec once they are loaded. */
export function detailedJob(ui: UiState, model: Model, id: string): Job | undefined {
  const [row, detail] = [findJob(ui, model, id), ui.detail];
  if (row === undefined || detail?.id !== row.id) return row;
  const { attempts, waitingFor, spec, origin = row.origin, newerRun = row.newerRun } = detail;
  return {
    ...row,
    attempts,
    waitingFor,
    origin,
    newerRun,
    spec: spec ?? row.spec,
  };
}

export function stateLine(job: Job, { now }: Scene): Line {
  const { glyph, tone } = stateTone(job);
  const node = job.nodeId === "" ? "-" : job.nodeId;
  const rest = `  ${jobTimeText(job, now)}   node ${node}   by ${cleanLine(job.principal)}`;
  return [span(`${glyph} ${stateText(job)}`, tone), span(rest)];
}

function facts(job: Job, scene: Scene): readonly Line[] {
  const { model } = scene;
  const { spec, flow } = job;
  const origin = originText(job);
  const from = origin === "" ? "" : `   ${flow === "" ? "schedule" : "f: flow"} ${origin}`;
  return [
    plainLine(` ${runtimeText(job)}   priority ${spec?.priority ?? 0}${from}`, "muted"),
    ...commandLine(job),
    ...jobUsageLines(job, model.polled.usage),
  ];
}

export const newerRunLines = ({ newerRun }: Pick<Job, "newerRun">): readonly Line[] =>
  newerRun === undefined ? [] : [plainLine(` it has a newer run: ${newerRun}`, "warn")];

/** A failed step shows that by itself. */
export const failedRunLines = (
  { id, state }: Job,
  { polled: { failedRun } }: Model,
): readonly Line[] =>
  failedRun?.jobId !== id || state === "failed"
    ? []
    : [plainLine(` its run has failed: ${cleanLine(failedRun.reason)}`, "error")];

/** The command, shown below the name. An unnamed job shows it as the title instead. */
function commandLine(job: Job): readonly Line[] {
  const labels = formatLabels(job);
  const command = jobTitle(job) === commandText(job) ? "" : commandText(job);
  const text = [command, labels].filter((part) => part !== "").join("   ");
  return text === "" ? [] : [plainLine(` ${text}`, "muted")];
}

/** Screen width from which each attempt's resource usage is shown. */
const WIDE = 120;

function attempts(job: Job, { now, size }: Scene): readonly Line[] {
  if (job.attempts.length === 0) {
    return [plainLine(job.startedAt > 0 ? " …" : " not started yet", "muted")];
  }
  const header =
    ` ${fit("#", 5)}${fit("NODE", 6)}${fit("STATE", 12)}` +
    `${fit("RESULT", 16)}${fit("REASON", 12)}${fit("STARTED", 10)}${fit("DURATION", 9)}`;
  const isWide = size.columns >= WIDE;
  const used = `${fitRight("PEAK MEM", 10)}${fitRight("CPU TIME", 10)}${fitRight("OUTPUT", 11)}  ${fit("DRIVER", 12)}ERROR`;
  const newest = job.attempts.slice(-ATTEMPTS_MAX).reverse();
  return [
    plainLine(isWide ? header + used : header, "muted"),
    ...newest.map((attempt) =>
      plainLine(attemptText(attempt, now) + (isWide ? usageText(attempt) : "")),
    ),
  ];
}

function attemptText(attempt: Attempt, now: number): string {
  const code = attempt.exitCode === undefined ? "" : ` ${attempt.exitCode}`;
  const end = `${attempt.end === "" ? "-" : attempt.end}${code}`;
  const started = attempt.startedAt > 0 ? formatTimeOfDay(attempt.startedAt) : "-";
  const until = attempt.finishedAt > 0 ? attempt.finishedAt : now;
  const took = attempt.startedAt > 0 ? formatClock(until - attempt.startedAt) : "-";
  return (
    ` ${fit(String(attempt.number), 5)}${fit(attempt.nodeId, 6)}${fit(attempt.state, 12)}` +
    `${fit(end, 16)}${fit(attempt.cause, 12)}${fit(started, 10)}${fit(took, 9)}`
  );
}

/** Peak usage. Attempts that finished before being measured have none. */
function usageText(attempt: Attempt): string {
  const { peakMemoryBytes, cpuTimeMillis, stdoutBytes, stderrBytes, driver, detail } = attempt;
  const cpu = cpuTimeMillis === undefined ? "-" : formatDuration(cpuTimeMillis);
  const memory = peakMemoryBytes > 0 ? formatBytes(peakMemoryBytes) : "-";
  const output = formatBytes(stdoutBytes + stderrBytes);
  return `${fitRight(memory, 10)}${fitRight(cpu, 10)}${fitRight(output, 11)}  ${fit(driver, 12)}${cleanLine(detail)}`;
}
