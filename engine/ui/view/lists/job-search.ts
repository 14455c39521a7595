import type { Found, SearchedList, UiState } from "../ui-state.ts";
import { filterOf, isAboveJobs } from "./list-filters.ts";

export type JobSearch = Pick<Found, "scope" | "filterText"> & { readonly list: SearchedList };

/** What the open list needs from the cluster; null if the watch has it all. */
export function wantedSearch(ui: UiState): JobSearch | null {
  const { view, nodeId, arrayId } = ui;
  const { filterText } = isAboveJobs(ui) ? filterOf(ui, "activity") : ui;
  if (view === "node") return { list: view, scope: nodeId, filterText };
  if (filterText === "") return null;
  if (view === "array") return { list: view, scope: arrayId, filterText };
  return ["problems", "cluster", "activity", "jobs"].includes(view)
    ? { list: "jobs", scope: "", filterText }
    : null;
}

/** Undefined until the cluster has responded to the search of the open list. */
export function searchResult(ui: UiState): Found | undefined {
  const wanted = wantedSearch(ui);
  if (wanted === null) return undefined;
  const found = ui.found[wanted.list];
  return found?.scope === wanted.scope && found.filterText === wanted.filterText
    ? found
    : undefined;
}

/** Why the open list may lack matching jobs; empty if it is complete. */
export function searchNote(ui: UiState): string {
  if (ui.draft !== null && ui.view !== "cluster") return "↵ searches all stored jobs";
  return wantedSearch(ui) === null ? "" : (searchResult(ui)?.note ?? "searching all stored jobs…");
}
