import type { Job } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import { counted, fit, formatCount, formatTimeOfDay } from "../format.ts";
import type { Scene } from "../frame.ts";
import { type Line, plainLine, type Size, span } from "../line.ts";
import type { Model } from "../model.ts";
import type { LogState, Search, UiState } from "../ui-state.ts";
import { allLogLines, foundLines } from "./log-search.ts";
import { logText, pointedOut, wrapped } from "./log-text.ts";
import { hasText } from "./output-text.ts";

/** A log and the size of the area that displays it. */
type LogPage = {
  readonly lines: readonly string[];
  readonly rows: number;
  readonly width: number;
  readonly wraps: boolean;
};

/** The title row, and the cell that holds the marker of a search match. */
const [TITLE_ROWS, MARK_CELLS] = [1, 1];
const TIME_CELLS = "00:00:00 ".length;

export const logPage = (
  { log, logWraps: wraps, showsLogTimes }: UiState,
  { columns, rows }: Size,
): LogPage => ({
  lines: log === null ? [] : allLogLines(log),
  rows: Math.max(1, rows - TITLE_ROWS),
  width: columns - MARK_CELLS - (showsLogTimes ? TIME_CELLS : 0),
  wraps,
});

/** The scroll offset at which the first line is at the top. */
export function scrollMax(page: LogPage): number {
  const { lines, rows, wraps } = page;
  if (!wraps) return Math.max(0, lines.length - rows);
  let [count, used] = [0, 0];
  while (count < lines.length) {
    used += screenRows(lines[count] ?? "", page).length;
    if (used > rows) break;
    count += 1;
  }
  return lines.length - Math.max(1, count);
}

const screenRows = (line: string, { width, rows, wraps }: LogPage): readonly Line[] =>
  wraps ? wrapped(logText(line), { width, rows }) : [logText(line)];

/** A status line, then the end of a job's output or the part that the user scrolled to. */
export function logLines({ model, ui, size }: Scene, job: Job, rows: number): readonly Line[] {
  const { log, search } = ui;
  const page = wrappedIfShort(logPage(ui, { columns: size.columns, rows }));
  const { lines } = page;
  const end = lines.length - Math.min(ui.logScroll, scrollMax(page));
  const title =
    log === null ? "output" : logTitle(log, { below: lines.length - end, job, model, ui });
  const rule = `── ${title} ${"─".repeat(Math.max(0, size.columns - title.length - 4))}`;
  const wanted = search?.text.toLowerCase() ?? "";
  const visible: Line[] = [];
  for (let at = end - 1; at >= 0 && visible.length < page.rows; at -= 1) {
    const line = lines[at] ?? "";
    const isFound = search?.line === (log?.dropped ?? 0) + at && hasText(line, wanted);
    const parts = screenRows(line, page);
    visible.unshift(
      ...parts.map((part, position): Line => {
        const mark = span(isFound && position === 0 ? ">" : " ", "accent");
        const time = position === 0 ? timeText(log?.times?.[at]) : "";
        const times = ui.showsLogTimes ? [span(fit(time, TIME_CELLS), "muted")] : [];
        return [mark, ...times, ...pointedOut(part, wanted)];
      }),
    );
  }
  return [plainLine(rule, "muted"), ...visible.slice(-page.rows)];
}

/** The cause of an error is often at the end of a long line, which is not cut while rows are free. */
function wrappedIfShort(page: LogPage): LogPage {
  const wrapping = { ...page, wraps: true };
  return page.lines.length < page.rows && scrollMax(wrapping) === 0 ? wrapping : page;
}

/** The end of the output of a job that is not the open one. */
export function lastLines(scene: Scene, job: Job, rows: number): readonly Line[] {
  const { ui } = scene;
  const log = ui.log?.jobId === job.id ? ui.log : null;
  return logLines(
    { ...scene, ui: { ...ui, log, logScroll: 0, logAttempt: 0, search: null } },
    job,
    rows,
  );
}

const timeText = (at = 0): string => (at === 0 ? "" : formatTimeOfDay(at));

type LogPosition = {
  /** Number of lines below the visible part. */
  readonly below: number;
  readonly job: Job;
  readonly model: Model;
  readonly ui: UiState;
};

function logTitle(log: LogState, position: LogPosition): string {
  const { ui, job } = position;
  if (log.state === "searching") return `output · searching: ${log.note}`;
  const last = job.attempts.at(-1)?.number ?? 1;
  return [
    "output",
    ui.view === "job" && last > 1 && `attempt ${ui.logAttempt || last} of ${last}`,
    extentText(log),
    ui.search !== null && foundWords(log, ui.search),
    log.excerptsOf === undefined ? logStateText(log, position) : "G returns",
    ui.showsLogTimes && "times in UTC",
  ]
    .filter(Boolean)
    .join(" · ");
}

/** The number of earlier lines is unknown, because only the end of the output is read. */
function extentText(log: LogState): string {
  const { hasEarlier, excerptsOf, note } = log;
  if (excerptsOf !== undefined) return `${hasEarlier ? "newest matches" : "matches"} in ${note}`;
  const count = allLogLines(log).length;
  if (count === 0 && log.state === "failed") return "";
  return `${hasEarlier ? "last " : ""}${counted(count, "line")}`;
}

/** Explains why output is paused, so that it is not mistaken for a job that prints nothing. */
function logStateText(log: LogState, { below, job, model, ui }: LogPosition): string {
  if (log.state === "failed") return log.note;
  const hint = ui.search === null ? " (G to follow)" : "";
  if (below > 0) return `paused, ${formatCount(below)} more below${hint}`;
  if (log.state === "ended") return log.hasEarlier ? "ended" : "complete";
  if (model.connection.kind !== "attached") return "paused: not connected";
  const node = model.nodes.get(job.nodeId);
  const isNodeDown = job.finishedAt === 0 && node !== undefined && node.liveness !== "alive";
  return isNodeDown ? `paused: ${node.id} is not responding` : "following";
}

function foundWords(log: LogState, { text, line }: Search): string {
  const found = foundLines(log, text);
  const at = found.indexOf(line - log.dropped);
  return `/${cleanLine(text)}: ${at < 0 ? "-" : formatCount(at + 1)} of ${formatCount(found.length)}`;
}
