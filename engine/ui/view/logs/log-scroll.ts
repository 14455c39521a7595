import type { Action } from "../keymap.ts";
import type { Model } from "../model.ts";
import { logRows } from "../screens/job-screen.ts";
import { positionAfter } from "../selection.ts";
import type { UiState } from "../ui-state.ts";
import { logPage, scrollMax } from "./log-lines.ts";

/** Scrolls the output, within its bounds. */
export function scrollLog(ui: UiState, action: Action, model: Model): UiState {
  const { size } = ui;
  const page = logPage(ui, { ...size, rows: logRows({ ui, model, size, now: 0 }) });
  const most = scrollMax(page);
  const at = most - Math.min(ui.logScroll, most);
  return {
    ...ui,
    logScroll: most - positionAfter(at, action, { length: most + 1, page: page.rows }),
  };
}
