import { EVERYTHING, parseFilter } from "../../model/job-filter.ts";
import { search } from "./logs/log-search.ts";
import type { UiState } from "./ui-state.ts";

/** Handles keys while the user types a filter or a log search. */
export function pressWhileTyping(ui: UiState, draft: string, key: string): UiState {
  const isSearch = ui.view === "job";
  switch (key) {
    case "escape":
      return { ...ui, draft: null, message: null, ...(isSearch ? {} : { filter: keptFilter(ui) }) };
    case "return":
      return isSearch ? search({ ...ui, draft: null }, draft) : keepFilter(ui, draft);
    default:
      return edited(draft, key) === draft ? ui : typed(ui, edited(draft, key));
  }
}

/** The text of an input line after a key press. */
export function edited(text: string, key: string): string {
  if (key === "backspace") return [...text].slice(0, -1).join("");
  if (key === "ctrl-u") return "";
  return [...key].length === 1 ? text + key : text;
}

/** Applies the filter as it is typed. An incomplete, invalid term leaves the list unchanged. */
export function typed(ui: UiState, draft: string): UiState {
  if (ui.view === "job") return { ...ui, draft };
  const parsed = parseFilter(draft);
  return {
    ...ui,
    draft,
    message: null,
    textScroll: 0,
    filter: parsed.ok ? parsed.value : ui.filter,
  };
}

function keepFilter(ui: UiState, draft: string): UiState {
  const parsed = parseFilter(draft);
  if (!parsed.ok) return { ...ui, message: { text: parsed.error, tone: "error" } };
  return { ...ui, draft: null, filter: parsed.value, filterText: draft.trim(), message: null };
}

/** The filter from before the user started typing. */
export function keptFilter({ filterText }: UiState): UiState["filter"] {
  const parsed = parseFilter(filterText);
  return parsed.ok ? parsed.value : EVERYTHING;
}
