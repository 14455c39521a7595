import { EVERYTHING, type JobFilter } from "../../../model/jobs/job-filter.ts";
import { fit, fitRight, formatAge, formatCount, formatTimeOfDay } from "../format.ts";
import type { Scene } from "../frame.ts";
import type { Action } from "../keymap.ts";
import { bold, type Line, plainLine, span, spread } from "../line.ts";
import { NO_MATCH, rowMatches } from "../lists/row-filters.ts";
import { foldLines } from "../logs/fold-lines.ts";
import type { Model } from "../model.ts";
import { notableEvents } from "../peer-rows.ts";
import { runDate } from "../runs/run-text.ts";
import { findJob, positionAfter } from "../selection.ts";
import { CHROME_ROWS, type PageText, type UiState } from "../ui-state.ts";
import { stateLine } from "./job-screen.ts";

/** A page that scrolls and has no cursor. `head` stays in view. */
type TextPage = {
  readonly head: Line;
  readonly length: number;
  readonly row: (at: number) => Line;
};

type Folded = {
  readonly width: number;
  readonly filter: JobFilter;
  readonly rows: readonly string[];
};

const HEAD_ROWS = 1;
const [TIME, AGE] = [15, 4];
const MARGINS = 2;

/** A spec can have a megabyte of text, which is too much to fold for each key. */
const folded = new WeakMap<object, Folded>();

/** The cluster's events, a job's spec or a node's log. */
export function textScreen(scene: Scene, rows: number): readonly Line[] {
  const { ui, size } = scene;
  const { head, length, row } = textPage(scene);
  const count = Math.min(length, rows - HEAD_ROWS);
  const from = fromTop(ui, ui.textScroll, length - count);
  const range = `  ${formatCount(from + 1)}–${formatCount(from + count)} of ${formatCount(length)} `;
  return [
    spread(head, count < length ? plainLine(range, "muted") : [], size.columns),
    ...Array.from({ length: count }, (_, at) => row(from + at)),
    ...(length === 0
      ? [ui.filter === EVERYTHING ? plainLine("   Nothing yet", "muted") : NO_MATCH]
      : []),
  ];
}

export function scrollText(ui: UiState, action: Action, model: Model): UiState {
  const { size } = ui;
  const page = size.rows - CHROME_ROWS - HEAD_ROWS;
  const most = Math.max(0, textPage({ ui, model, size, now: 0 }).length - page);
  const to = positionAfter(fromTop(ui, ui.textScroll, most), action, { length: most + 1, page });
  return { ...ui, textScroll: fromTop(ui, to, most) };
}

/** A log scrolls from its end, so that it follows new lines. The conversion is its own inverse. */
const fromTop = ({ view }: UiState, scroll: number, most: number): number =>
  view === "node-log" ? Math.max(0, most - scroll) : Math.min(most, scroll);

function textPage(scene: Scene): TextPage {
  const { ui, model } = scene;
  if (ui.view === "events") return eventsPage(scene);
  if (ui.view === "node-log") {
    const state = ui.textScroll === 0 ? "following" : "paused (G to follow)";
    const head = [bold(` log of ${ui.nodeId}`), span(`  latest lines, ${state}`, "muted")];
    return { head, ...textRows(ui.nodeLog?.id === ui.nodeId ? ui.nodeLog : null, scene) };
  }
  const job = findJob(ui, model, ui.jobId);
  const head = [bold(` ${ui.jobId}  `), ...(job ? stateLine(job, scene) : [])];
  return { head, ...textRows(ui.spec?.id === ui.jobId ? ui.spec : null, scene) };
}

function textRows(text: PageText | null, { ui: { filter }, size }: Scene): Omit<TextPage, "head"> {
  if (text === null) return { length: 1, row: () => plainLine("   …", "muted") };
  const width = size.columns - MARGINS;
  const rows = foldedRows(text.lines, text.lines, { width, filter });
  const notes = text.notes.length === 0 ? [] : [...foldLines(text.notes, width), ""];
  return {
    length: notes.length + rows.length,
    row: (at) =>
      at < notes.length
        ? plainLine(` ${notes[at]}`, "warn")
        : plainLine(` ${rows[at - notes.length]}`),
  };
}

/** Latest first. The status has the last few, also from a server that stores no events. */
function eventsPage({ ui, model, size, now }: Scene): TextPage {
  const titles = `   ${fit("TIME (UTC)", TIME)}${fitRight("AGE", AGE)}  `;
  const width = size.columns - titles.length - 1;
  const rows = notableEvents(model, ui.events ?? undefined)
    .filter(({ text, kind, nodeId }) => rowMatches(ui.filter, { name: text, origin: kind, nodeId }))
    .reverse()
    .flatMap((event) =>
      foldedRows(event, [event.text], { width, filter: EVERYTHING }).map((part, row) => ({
        at: row === 0 ? event.at : null,
        part: part.trimStart(),
      })),
    );
  const when = (at: number): string => {
    const time = `${runDate(at, "UTC").slice(5, 10)} ${formatTimeOfDay(at)}`;
    return `   ${fit(time, TIME)}${fitRight(formatAge(now - at), AGE)}`;
  };
  return {
    head: plainLine(`${titles}EVENT`, "muted"),
    length: rows.length,
    row(position) {
      const { at = null, part = "" } = rows[position] ?? {};
      return [span(fit(at === null ? "" : when(at), titles.length), "muted"), span(part)];
    },
  };
}

/** The rows of the matching lines, cached for as long as `source` exists. */
function foldedRows(
  source: object,
  lines: readonly string[],
  { width, filter }: Omit<Folded, "rows">,
): readonly string[] {
  const known = folded.get(source);
  if (known?.width === width && known.filter === filter) return known.rows;
  const rows = foldLines(
    lines.filter((name) => rowMatches(filter, { name })),
    width,
  );
  folded.set(source, { width, filter, rows });
  return rows;
}
