import type { Size } from "../line.ts";
import { FIRST_PAGE, TEXT_VIEWS, type UiState, type View } from "../ui-state.ts";

/** The list keeps every column that it has on a narrower screen without the pane. */
const PANE_COLUMNS_MIN = 180;
export const PANE_SHARE = 0.33;
const PANE_ROWS_MIN = 40;
const WITHOUT_PANE: readonly View[] = ["job", "schedules", "flows", "runs", ...TEXT_VIEWS];

export const PANE_NEEDS = `the preview needs ${PANE_COLUMNS_MIN} columns or, except on page 1, ${PANE_ROWS_MIN} rows`;

/** Null if the pane does not fit. The first page keeps its rows for nodes and jobs. */
export function panePosition({ view }: UiState, { columns, rows }: Size): "right" | "below" | null {
  if (WITHOUT_PANE.includes(view)) return null;
  if (columns >= PANE_COLUMNS_MIN) return "right";
  return rows >= PANE_ROWS_MIN && !FIRST_PAGE.includes(view) ? "below" : null;
}

export const showsPane = (ui: UiState, size: Size): boolean =>
  ui.hasPane && panePosition(ui, size) !== null;

/** The rows that the pane takes from a list. */
export const paneRowsBelow = (ui: UiState, size: Size): number =>
  ui.hasPane && panePosition(ui, size) === "below" ? Math.floor(size.rows * PANE_SHARE) : 0;
