import { cachedAttention } from "./attention.ts";
import type { Scene } from "./frame.ts";
import { headingLine, jobHeader, jobLine } from "./job-columns.ts";
import { EMPTY_LINE, inverted, type Line, plainLine, rule, span } from "./line.ts";
import { searchNote } from "./lists/job-search.ts";
import { filterOf } from "./lists/list-filters.ts";
import { type ListRow, withHeadings, withoutHeadings } from "./runs/run-groups.ts";
import { activeSort, isGrouped, listedJobs, selectedJob } from "./selection.ts";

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
  const chosen = ui.view === "cluster" ? null : selectedJob(ui, model);
  const urgent = cachedAttention(model).jobs;
  const all = isGrouped(ui) ? withHeadings(jobs) : withoutHeadings(jobs);
  const at = all.findIndex(({ job, isHeading }) => job.id === chosen && !isHeading);
  const range = windowAround(at, { length: all.length, maxRows: Math.max(1, rows - 1) });
  const visible = all.slice(range.from, range.to).map((row, offset) => {
    // A run that starts above the window keeps its heading.
    const isCut = offset === 0 && row.run !== null && row.job.id !== chosen;
    return isCut ? { ...row, isHeading: true } : row;
  });
  const lines = visible.map((row): Line => {
    const { job } = row;
    if (row.isHeading) return [span(" ".repeat(GUTTER)), ...headingLine(row)];
    const gutter = [
      span(urgent.has(job.id) ? "!" : " ", "warn"),
      span(`${job.id === chosen ? ">" : " "}${ui.marked.has(job.id) ? "▌" : " "}`),
    ];
    const line = [...gutter, ...jobRow(row, scene)];
    return job.id === chosen ? inverted(line) : line;
  });
  const positions = visible.flatMap((row) => (row.isHeading ? [] : row.at));
  return { lines: [header, ...lines], from: positions[0] ?? 0, to: (positions.at(-1) ?? 0) + 1 };
}

/** A window into a list, centred on the given index where possible. */
export function windowAround(
  at: number,
  { length, maxRows }: { readonly length: number; readonly maxRows: number },
): { readonly from: number; readonly to: number } {
  const from = Math.max(0, Math.min(length - maxRows, at - Math.floor(maxRows / 2)));
  return { from, to: Math.min(length, from + Math.max(0, maxRows)) };
}

const jobRow = (row: ListRow, { model, size, now }: Scene): Line =>
  jobLine(row, size.columns - GUTTER, { ...model, now });

/** The rows of a list around the selected one, which gets the cursor. */
export function selectableLines<T>(
  rows: readonly T[],
  { at, maxRows }: { readonly at: number; readonly maxRows: number },
  lineOf: (row: T) => Line,
): readonly Line[] {
  const { from, to } = windowAround(at, { length: rows.length, maxRows });
  return rows
    .slice(from, to)
    .map((row, offset) =>
      from + offset === at
        ? inverted([span(" > "), ...lineOf(row)])
        : [span("   "), ...lineOf(row)],
    );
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
  const { filterText } = ui.view === "cluster" ? filterOf(ui, "activity") : ui;
  if (filterText !== "") return plainLine("   No jobs match the filter", "muted");
  if (ui.view === "array") return EMPTY_LINE;
  if (ui.view === "node") return plainLine("   No stored job has run here", "muted");
  const isKnown = connection.kind === "attached" || connection.kind === "reconnecting";
  return isKnown ? plainLine("   No jobs yet. Try: nl run -- echo hello", "muted") : EMPTY_LINE;
}
