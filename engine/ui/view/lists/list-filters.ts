import { EVERYTHING } from "../../../model/jobs/job-filter.ts";
import type { ListFilter, UiState, View } from "../ui-state.ts";

export const NO_FILTER: ListFilter = { filter: EVERYTHING, filterText: "" };

/** The filter of a top-level list, also while the cursor is in another. */
export const filterOf = (ui: UiState, list: View): ListFilter =>
  ui.view === list ? ui : (ui.otherFilters[list] ?? NO_FILTER);

/** Moves the cursor to a top-level list. Each keeps its own filter. */
export function toList(ui: UiState, list: View): UiState {
  const { view, filter, filterText } = ui.trail[0] ?? ui;
  const otherFilters = { ...ui.otherFilters, [view]: { filter, filterText } };
  return { ...ui, ...(otherFilters[list] ?? NO_FILTER), otherFilters, view: list, trail: [] };
}

/** Whether the first page has the cursor in a list above its jobs. */
export const isAboveJobs = ({ view }: UiState): boolean =>
  view === "problems" || view === "cluster";
