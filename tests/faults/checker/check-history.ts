import type { HistoryEvent } from "../history.ts";
import * as durability from "./durability.ts";
import * as execution from "./execution.ts";
import * as operations from "./operations.ts";
import { type Check, Timeline } from "./timeline.ts";

export type Violation = { readonly check: keyof typeof CHECKS; readonly detail: string };

/** The README maps each line of `nl help guarantees` to these. */
export const CHECKS = { ...durability, ...execution, ...operations } satisfies Record<
  string,
  Check
>;

/** Finds what contradicts the guarantees in the history of a run whose jobs have all finished. */
export function checkHistory(history: readonly HistoryEvent[]): readonly Violation[] {
  const timeline = new Timeline(history);
  const names = Object.keys(CHECKS) as readonly Violation["check"][];
  return names.flatMap((check) =>
    [...new Set(CHECKS[check](timeline))].map((detail) => ({ check, detail })),
  );
}
