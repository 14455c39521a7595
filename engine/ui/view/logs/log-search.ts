import type { LogState, UiState } from "../ui-state.ts";
import { hasText } from "./output-text.ts";

/** Lines of context kept visible below a match. */
const LINES_BELOW = 3;

const kept = new WeakMap<LogState, { readonly text: string; readonly found: readonly number[] }>();

/** Includes the incomplete last line, such as a progress bar. */
export const allLogLines = ({ lines, partial }: LogState): readonly string[] =>
  partial === "" ? lines : [...lines, partial];

/** Indexes of the lines that contain the text, ignoring case. */
export function foundLines(log: LogState, text: string): readonly number[] {
  const known = kept.get(log);
  if (known?.text === text) return known.found;
  const wanted = text.toLowerCase();
  const found = allLogLines(log).flatMap((line, at) => (hasText(line, wanted) ? [at] : []));
  kept.set(log, { text, found });
  return found;
}

/** Jumps to the newest match in or above the visible part, or starts a search of the whole output. */
export function search(ui: UiState, text: string): UiState {
  const { log } = ui;
  if (text === "" || log === null) return withoutSearch(ui);
  const readsAll = Boolean(log.hasEarlier || log.hasCutLines || log.excerptsOf);
  if (readsAll && log.excerptsOf !== text) return { ...ui, search: { text, line: -1, readsAll } };
  const bottom = allLogLines(log).length - ui.logScroll;
  return show(
    { ...ui, search: { text, line: log.dropped + bottom, ...(readsAll && { readsAll }) } },
    "older",
  );
}

/** The end of the output replaces the excerpts of a search. */
export const withoutSearch = (ui: UiState): UiState => ({
  ...ui,
  search: null,
  logScroll: ui.search?.readsAll ? 0 : ui.logScroll,
});

/** Jumps to the next match, wrapping around at either end. */
export function show(ui: UiState, which: "older" | "newer"): UiState {
  const { log, search: wanted } = ui;
  if (log === null || wanted === null || log.state === "searching") return ui;
  const found = foundLines(log, wanted.text);
  const from = wanted.line - log.dropped;
  const next =
    which === "older"
      ? (found.findLast((at) => at < from) ?? found.at(-1))
      : (found.find((at) => at > from) ?? found[0]);
  if (next === undefined) {
    return { ...ui, message: { text: `no matches for "${wanted.text}"`, tone: "warn" } };
  }
  const below = ui.logWraps ? 0 : LINES_BELOW;
  const logScroll = Math.max(0, allLogLines(log).length - next - 1 - below);
  return { ...ui, logScroll, search: { ...wanted, line: log.dropped + next } };
}
