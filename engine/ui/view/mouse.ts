import { cellWidth } from "./format.ts";
import { frame } from "./frame.ts";
import type { ClickTarget, Line } from "./line.ts";
import type { Model } from "./model.ts";
import type { UiState } from "./ui-state.ts";

/** The name of a click among the keys. Both coordinates start at 0. */
export const clickKey = (column: number, row: number): string => `click ${column} ${row}`;

/** `isSelected` is true for the row that has the cursor. */
export type Clicked = ClickTarget & { readonly isSelected: boolean };

/** What a click is on. Undefined for any other key, and for a click on nothing. */
export function clickedBy(key: string, ui: UiState, model: Model): Clicked | undefined {
  const [, column, row] = /^click (\d+) (\d+)$/.exec(key) ?? [];
  if (column === undefined) return undefined;
  const line = frame({ model, ui, size: ui.size, now: model.updatedAt })[Number(row)];
  return targetAt(line ?? [], Number(column));
}

function targetAt(line: Line, column: number): Clicked | undefined {
  let found: Clicked | undefined;
  let start = 0;
  for (const { text, click, inverse = false } of line) {
    if (start > column) break;
    if (click !== undefined) found = click === null ? undefined : { ...click, isSelected: inverse };
    start += cellWidth(text);
  }
  return found;
}
