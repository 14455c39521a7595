import { cachedAttention } from "./attention.ts";
import type { Scene } from "./frame.ts";
import { headingLine, jobHeader, jobLine } from "./job-columns.ts";
import { clickable, EMPTY_LINE, inverted, type Line, plainLine, rule, span } from "./line.ts";
import { searchNote } from "./lists/job-search.ts";
import { filterOf, isAboveJobs } from "./lists/list-filters.ts";
import { type ListRow, withHeadings, withoutHeadings } from "./runs/run-groups.ts";
import { activeSort, isGrouped, listedJobs, selectedJob } from "./selection.ts";
import { FIRST_PAGE, type View } from "./ui-state.ts";

/** Cells before each row, for the selection cursor and the mark. */
const GUTTER = 3;

type JobWindow = {
  readonly lines: readonly Line[];
  /** Index of the first visible row; `to` is exclusive. */
  readonly from: number;
  readonly to: number;
};

/** The visible jobs around the selection. Windowing is done here, not by a list component. */
export function jobWindow(scene: Scene, rows: number): JobWindow {
  const { model, ui } = scene;
  const jobs = listedJobs(ui, model);
  const header = jobHeader(scene.size.columns - GUTTER, activeSort(ui));
  if (jobs.length === 0) {
    return { lines: [header, EMPTY_LINE, noJobs(scene)], from: 0, to: 0 };
  }
  const chosen = isAboveJobs(ui) ? null : selectedJob(ui, model);
  const all = isGrouped(ui) ? withHeadings(jobs) : withoutHeadings(jobs);
  const at = all.findIndex(({ job, isHeading }) => job.id === chosen && !isHeading);
  const range = windowAround(at, { length: all.length, maxRows: Math.max(1, rows - 1) });
  const visible = all.slice(range.from, range.to).map((row, offset) => {
    // A run that starts above the window keeps its heading.
    const isCut = offset === 0 && row.run !== null && row.job.id !== chosen;
    return isCut ? { ...row, isHeading: true } : row;
  });
  const lines = visible.map((row) =>
    row.isHeading
      ? [span(" ".repeat(GUTTER)), ...headingLine(row)]
      : jobRow(row, scene, row.job.id === chosen),
  );
  const positions = visible.flatMap((row) => (row.isHeading ? [] : row.at));
  return { lines: [header, ...lines], from: positions[0] ?? 0, to: (positions.at(-1) ?? 0) + 1 };
}

const withoutRed = (line: Line): Line =>
  line.map((part) => (part.tone === "error" ? { ...part, tone: "muted" } : part));

/** A window into a list, centred on the given index where possible. */
export function windowAround(
  at: number,
  { length, maxRows }: { readonly length: number; readonly maxRows: number },
): { readonly from: number; readonly to: number } {
  const from = Math.max(0, Math.min(length - maxRows, at - Math.floor(maxRows / 2)));
  return { from, to: Math.min(length, from + Math.max(0, maxRows)) };
}

/** On the first page, only a failure that needs attention is red. */
function jobRow(row: ListRow, { model, ui, size, now }: Scene, isChosen: boolean): Line {
  const { id } = row.job;
  const { jobs: urgent, failures } = cachedAttention(model);
  const isFirstPage = FIRST_PAGE.includes(ui.view);
  const isHistory = isFirstPage && Boolean(model.polled.attention) && !failures.has(id);
  const cells = jobLine(row, size.columns - GUTTER, { ...model, now });
  const line = [
    span(urgent.has(id) ? "!" : " ", "warn"),
    span(`${isChosen ? ">" : " "}${ui.marked.has(id) ? "▌" : " "}`),
    ...(isHistory ? withoutRed(cells) : cells),
  ];
  return clickable(isChosen ? inverted(line) : line, {
    id,
    list: isFirstPage ? "activity" : ui.view,
  });
}

type Selectable<T> = {
  /** The index of the selected row; -1 if the cursor is in another list. */
  readonly at: number;
  readonly maxRows: number;
  /** The ID by which the selection knows a row; undefined if it cannot be selected. */
  readonly idOf: (row: T) => string | undefined;
  readonly list?: View;
};

/** The rows of a list around the selected one, which gets the cursor. */
export function selectableLines<T>(
  rows: readonly T[],
  { at, maxRows, idOf, list }: Selectable<T>,
  lineOf: (row: T) => Line,
): readonly Line[] {
  const { from, to } = windowAround(at, { length: rows.length, maxRows });
  return rows.slice(from, to).map((row, offset) => {
    const isChosen = from + offset === at;
    const [id, cells] = [idOf(row), [span(isChosen ? " > " : "   "), ...lineOf(row)]];
    const line = id === undefined ? cells : clickable(cells, { id, ...(list && { list }) });
    return isChosen ? inverted(line) : line;
  });
}

/** The rule above a list, which says if the list is incomplete. An empty list says so itself. */
export function searchRule({ ui, model, size }: Scene): Line {
  const note = listedJobs(ui, model).length === 0 ? "" : searchNote(ui);
  return rule(size.columns, [], note === "" ? [] : plainLine(note, "muted"));
}

/** The empty state. Blank until the jobs have loaded. */
function noJobs({ ui, model: { connection } }: Scene): Line {
  const note = searchNote(ui);
  if (note !== "") return plainLine(`   ${note}`, "muted");
  const { filterText } = isAboveJobs(ui) ? filterOf(ui, "activity") : ui;
  if (filterText !== "") return plainLine("   No jobs match the filter", "muted");
  if (ui.view === "array") return EMPTY_LINE;
  if (ui.view === "node") return plainLine("   No stored job has run here", "muted");
  const isKnown = connection.kind === "attached" || connection.kind === "reconnecting";
  return isKnown ? plainLine("   No jobs yet. Try: nl run -- echo hello", "muted") : EMPTY_LINE;
}
