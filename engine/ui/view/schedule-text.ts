import type { Backfill, ScheduleFiring } from "../../client/client.ts";
import { cleanLine } from "../../lib/clean-text.ts";
import type { Tone } from "./format.ts";
import { stateTone } from "./job-rows.ts";

/** Formats a duration as in a job file: `10m`. */
export function shortestSpan(millis: number): string {
  for (const [unit, size] of UNITS) if (millis % size === 0) return `${millis / size}${unit}`;
  return `${millis}ms`;
}

const UNITS = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["m", 60_000],
  ["s", 1_000],
] as const;

type Started = {
  readonly jobs: readonly { readonly state: string }[];
  readonly flowState: string;
};

/** A finished flow has one state. While it runs, the states of its jobs are more current. */
const statesOf = ({ jobs, flowState }: Started): readonly string[] =>
  flowState === "" || flowState === "running" ? jobs.map(({ state }) => state) : [flowState];

/** `started (completed)`, `skipped: 4yjcfsa39vcn was still active` */
export function firingText(firing: Pick<ScheduleFiring, "outcome" | "detail"> & Started): string {
  const { outcome, detail } = firing;
  switch (outcome) {
    case "started": {
      const states = [...new Set(statesOf(firing).map((state) => state || "deleted"))];
      return `started (${states.join(", ")})`;
    }
    case "skipped":
      return `skipped: ${detail} was still active`;
    case "waiting":
      return `waiting for ${detail}`;
    case "missed":
      return "missed: paused, or too late to start";
    default:
      return `${outcome}: ${detail}`;
  }
}

/** `running: 3 of 7 done (2 completed, 1 skipped), 2 running` */
export function backfillText(backfill: Omit<Backfill, "from" | "to">): string {
  const { state, total, running, completed, failed, skipped, detail } = backfill;
  const results = Object.entries({ completed, failed, skipped })
    .filter(([, count]) => count > 0)
    .map(([result, count]) => `${count} ${result}`);
  return [
    `${state}: ${completed + failed + skipped} of ${total} done`,
    results.length === 0 ? "" : ` (${results.join(", ")})`,
    running === 0 ? "" : `, ${running} running`,
    detail === "" ? "" : `; cannot start the next run: ${detail}`,
  ].join("");
}

/** The glyph and tone of the worst state among a run's jobs. */
export function firingMark(firing: Started): { readonly glyph: string; readonly tone: Tone } {
  const state = WORST_FIRST.find((one) => statesOf(firing).includes(one));
  return state === undefined ? { glyph: "–", tone: "warn" } : stateTone({ state });
}

const WORST_FIRST = ["failed", "cancelled", "running", "assigned", "pending", "completed"] as const;

export const alertText = (alert: { readonly schedule: string; readonly detail: string }): string =>
  cleanLine(`schedule ${alert.schedule}: ${alert.detail}`);

/** `stuck, running_for`; empty without alerts. */
export const alertKinds = (alerts: readonly { readonly kind: string }[]): string =>
  cleanLine(alerts.map(({ kind }) => kind).join(", "));
