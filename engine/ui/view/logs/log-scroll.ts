import type { Action } from "../keymap.ts";
import type { Model } from "../model.ts";
import { detailedJob, logRows } from "../screens/job-screen.ts";
import { positionAfter } from "../selection.ts";
import type { UiState } from "../ui-state.ts";
import { logPage, scrollMax } from "./log-lines.ts";
import { withoutSearch } from "./log-search.ts";

/** Scrolls the output, within its bounds. */
export function scrollLog(ui: UiState, action: Action, model: Model): UiState {
  if (action === "last" && ui.search?.readsAll) return withoutSearch(ui);
  const { size } = ui;
  const page = logPage(ui, { ...size, rows: logRows({ ui, model, size, now: 0 }) });
  const most = scrollMax(page);
  const at = most - Math.min(ui.logScroll, most);
  return {
    ...ui,
    logScroll: most - positionAfter(at, action, { length: most + 1, page: page.rows }),
  };
}

/** Shows the output of the previous or next attempt that has started. */
export function showAttempt(ui: UiState, step: -1 | 1, model: Model): UiState {
  const attempts = detailedJob(ui, model, ui.jobId)?.attempts ?? [];
  const numbers = attempts.filter(({ startedAt }) => startedAt > 0).map(({ number }) => number);
  const at = ui.logAttempt === 0 ? numbers.length - 1 : numbers.indexOf(ui.logAttempt);
  const number = numbers[at + step];
  if (number === undefined) {
    const text = `the job has no ${step < 0 ? "earlier" : "later"} attempt`;
    return { ...ui, message: { text, tone: "warn" } };
  }
  return { ...ui, logAttempt: number === numbers.at(-1) ? 0 : number, logScroll: 0, search: null };
}
