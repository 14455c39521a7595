import { logRoom } from "./job-screen.ts";
import type { Action } from "./keymap.ts";
import { logPage, scrollMax } from "./log-lines.ts";
import type { Model } from "./model.ts";
import { placeAfter } from "./selection.ts";
import type { UiState } from "./ui-state.ts";

/** Scrolls the output, within its bounds. */
export function scrollLog(ui: UiState, action: Action, model: Model): UiState {
  const { size } = ui;
  const page = logPage(ui, { ...size, rows: logRoom({ ui, model, size, now: 0 }) });
  const most = scrollMax(page);
  const at = most - Math.min(ui.logScroll, most);
  return {
    ...ui,
    logScroll: most - placeAfter(at, action, { length: most + 1, page: page.rows }),
  };
}
