import { HOST_LABEL } from "../../model/jobs/constraints.ts";
import { EVERYTHING, parseFilter } from "../../model/jobs/job-filter.ts";
import { search } from "./logs/log-search.ts";
import type { Model } from "./model.ts";
import type { UiState } from "./ui-state.ts";

/** Handles keys while the user types a filter or a log search. */
export function pressWhileTyping(ui: UiState, key: string, model: Model): UiState {
  const draft = ui.draft ?? "";
  const isSearch = ui.view === "job";
  switch (key) {
    case "escape":
      return { ...ui, draft: null, message: null, ...(isSearch ? {} : { filter: keptFilter(ui) }) };
    case "return":
      return isSearch ? search({ ...ui, draft: null }, draft) : keepFilter(ui, draft, model);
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

function keepFilter(ui: UiState, draft: string, model: Model): UiState {
  const filterText = withNodeIds(draft.trim(), model);
  const parsed = parseFilter(filterText);
  if (!parsed.ok) return { ...ui, message: { text: parsed.error, tone: "error" } };
  const filter = parsed.value;
  const kept = { ...ui, draft: null, filter, filterText, message: null };
  const unknown = [filter, ...filter.excluded]
    .flatMap(({ nodes }) => nodes)
    .find((id) => !model.nodes.has(id));
  if (unknown === undefined) return kept;
  // Only a warning, because a node that has left may still have stored jobs.
  return { ...kept, message: { text: `the cluster has no node "${unknown}"`, tone: "warn" } };
}

/** Replaces each host name in a `node:` term with the ids of its nodes, which rows and servers match. */
function withNodeIds(text: string, { nodes }: Model): string {
  const idsOf = (name: string): readonly string[] => {
    const onHost = [...nodes.values()].filter(
      ({ labels }) => labels[HOST_LABEL]?.toLowerCase() === name,
    );
    return nodes.has(name) || onHost.length === 0 ? [name] : onHost.map(({ id }) => id);
  };
  return text.replace(/(?<=(?:^|\s)!?node:)\S+/gi, (names) =>
    names.toLowerCase().split(",").flatMap(idsOf).join(),
  );
}

/** The filter from before the user started typing. */
export function keptFilter({ filterText }: Pick<UiState, "filterText">): UiState["filter"] {
  const parsed = parseFilter(filterText);
  return parsed.ok ? parsed.value : EVERYTHING;
}
