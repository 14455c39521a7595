import { formatCount } from "../format.ts";
import type { Scene } from "../frame.ts";
import { jobWindow } from "../job-list.ts";
import { sortText } from "../job-order.ts";
import { EMPTY_LINE, type Line, plainLine } from "../line.ts";
import { searchNote } from "../lists/job-search.ts";
import { listedJobs } from "../selection.ts";

/** The job table, followed by a line with the visible range and totals. */
export function jobsScreen(scene: Scene, rows: number): readonly Line[] {
  const { model, ui } = scene;
  const { lines, from, to } = jobWindow(scene, rows - 1);
  if (to === 0) return lines;
  const blank = Array.from({ length: rows - 1 - lines.length }, () => EMPTY_LINE);
  const [all, total] = [listedJobs(ui, model).length, Math.max(model.totalJobs, model.jobs.size)];
  const marked = ui.marked.size === 0 ? "" : `, ${formatCount(ui.marked.size)} marked`;
  const rangeText = `${formatCount(from + 1)}–${formatCount(to)} of ${formatCount(all)} shown`;
  // A filter can also find elements, which the total does not count.
  const stored =
    ui.filterText === "" ? `${formatCount(total)} in the cluster` : "all jobs searched";
  const note = searchNote(ui) || `${stored}, ${sortText(ui.sort)}`;
  const count = `   ${rangeText}, ${note}${marked}`;
  return [...lines, ...blank, plainLine(count, "muted")];
}
