import type { Attempt, Job } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/clean-text.ts";
import { formatDuration } from "../../../lib/format-duration.ts";
import { fit, fitRight, formatBytes, formatClock, formatTimeOfDay } from "../format.ts";
import type { Scene } from "../frame.ts";
import { commandText, formatLabels } from "../job-columns.ts";
import { jobDisplayName, jobTimeText, runtimeText, stateText, stateTone } from "../job-rows.ts";
import { bold, EMPTY_LINE, type Line, plainLine, span } from "../line.ts";
import { logLines } from "../logs/log-lines.ts";
import type { Model } from "../model.ts";
import { originText } from "../runs/run-text.ts";
import { findJob } from "../selection.ts";
import { CHROME_ROWS, type UiState } from "../ui-state.ts";
import { jobUsageLines } from "../usage/usage-lines.ts";
import { waitReason } from "../wait-reasons.ts";

const ATTEMPTS_MAX = 4;

/** The job screen: details, attempts and live output. */
export function jobScreen(scene: Scene, rows: number): readonly Line[] {
  const { model, ui } = scene;
  const job = detailedJob(ui, model, ui.jobId);
  if (job === undefined) return [EMPTY_LINE, plainLine(`   ${ui.jobId} no longer exists`, "warn")];
  const top = aboveLog(job, scene);
  return [...top, ...logLines(scene, job, rows - top.length)];
}

function aboveLog(job: Job, scene: Scene): readonly Line[] {
  if (scene.ui.isLogAlone) {
    return [[bold(` ${job.id}  ${jobDisplayName(job)}  `), ...stateLine(job, scene)]];
  }
  return [...facts(job, scene), EMPTY_LINE, ...attempts(job, scene), EMPTY_LINE];
}

/** Rows available for the output, including its title. */
export function logRows(scene: Scene): number {
  const { model, ui, size } = scene;
  const job = detailedJob(ui, model, ui.jobId);
  return size.rows - CHROME_ROWS - (job === undefined ? 0 : aboveLog(job, scene).length);
}

/** A job's row, with its attempts and full spec once they are loaded. */
export function detailedJob(ui: UiState, model: Model, id: string): Job | undefined {
  const [row, detail] = [findJob(ui, model, id), ui.detail];
  if (row === undefined || detail?.id !== row.id) return row;
  const { attempts, waitingFor, spec, origin = row.origin, newerRun = row.newerRun } = detail;
  return { ...row, attempts, waitingFor, origin, newerRun, spec: spec ?? row.spec };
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
  const why = waitReason(job, model);
  return [
    [bold(` ${job.id}  ${jobDisplayName(job)}`)],
    [span(" "), ...stateLine(job, scene)],
    plainLine(` ${runtimeText(job)}   priority ${spec?.priority ?? 0}${from}`, "muted"),
    ...commandLine(job),
    ...jobUsageLines(job, model.polled.usage),
    ...(why === "" ? [] : [plainLine(` ${why}`, "warn")]),
    ...newerRunLines(job),
  ];
}

export const newerRunLines = ({ newerRun }: Pick<Job, "newerRun">): readonly Line[] =>
  newerRun === undefined ? [] : [plainLine(` it has a newer run: ${newerRun}`, "warn")];

/** The command, shown below the name. An unnamed job shows it as the title instead. */
function commandLine(job: Job): readonly Line[] {
  const labels = formatLabels(job);
  const command = (job.spec?.name ?? "") === "" ? "" : commandText(job);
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
