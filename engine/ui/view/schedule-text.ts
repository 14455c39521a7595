import type { Backfill, Schedule, ScheduleFiring } from "../../client/client.ts";
import { cleanLine, clip } from "../../lib/text/clean-text.ts";
import { rejectionText } from "../../model/notes/rejection-text.ts";
import type { Triggers } from "../../schedules/model-definition.ts";
import { qualifier } from "../../schedules/model-outcomes.ts";
import type { Mark } from "./format.ts";
import { stateTone } from "./job-rows.ts";
import { type Qualified, remarkMessages } from "./runs/run-outcome.ts";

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

/** A schedule's times, which may be empty, and its triggers: `0 6 * * *, after etl`. */
export function withTriggers(times: string, { needs = [], webhook }: Triggers = {}): string {
  const after = needs.length === 0 ? "" : `after ${needs.join(" and ")}`;
  return cleanLine(
    [times, after, webhook && `${webhook.verify} webhook`].filter(Boolean).join(", "),
  );
}

type Started = Qualified & {
  readonly jobs: readonly { readonly state: string }[];
  readonly flowState: string;
  readonly state?: string | undefined;
  readonly hasOwnValues?: boolean | undefined;
};

type Firing = Pick<
  ScheduleFiring,
  "outcome" | "detail" | "missedAfter" | "emptyRuns" | "isRepaired"
> &
  Started;

/** A run with other parameter values says nothing about the schedule, so any other is preferred. */
export const lastRun = <T extends Pick<Started, "hasOwnValues">>(
  history: readonly T[],
): T | undefined => history.findLast(({ hasOwnValues }) => !hasOwnValues) ?? history.at(-1);

/** The recorded result. Until then, the state of its flow or its most significant job, if any. */
export function runState({ jobs, flowState, state: recorded, empty }: Started): string {
  if (empty) return "empty";
  if (recorded && recorded !== "running") return recorded;
  const states = jobs.map(({ state }) => state);
  const state = SIGNIFICANT_FIRST.find((one) => states.includes(one));
  return flowState || state || (jobs.length === 0 ? "" : "deleted");
}

const SIGNIFICANT_FIRST = ["running", "assigned", "pending", "failed", "cancelled", "completed"];

/** `failed: step load` */
export function scheduleStateText({
  state,
  stateReason,
}: Pick<Schedule, "state" | "stateReason">): string {
  return cleanLine([state, stateReason].filter(Boolean).join(state === "waiting" ? " " : ": "));
}

/** A run in a history, with its notes: `completed`, `skipped: 4yjcfsa39vcn was still active` */
export const firingText = (firing: Firing): string =>
  [outcomeText(firing), ...remarkMessages(firing)].join("; ");

/** Like `firingText`, without the remarks. */
export function outcomeText(firing: Firing): string {
  const { outcome, detail, missedAfter } = firing;
  switch (outcome) {
    case "started":
      return resultText(firing);
    case "skipped":
      if (firing.emptyRuns) return `skipped ${firing.emptyRuns} times: ${detail}`;
      // The detail is the id of a job, or a reason.
      return detail.includes(" ") ? `skipped: ${detail}` : `skipped: ${detail} was still active`;
    case "waiting":
      return `waiting for ${detail}`;
    case "missed":
      return `missed${missedAfter ? ` (and ${missedAfter} more)` : ""}: ${detail || "paused, or too late to start"}`;
    default:
      return `${outcome}: ${rejectionText(detail)}`;
  }
}

function resultText(firing: Firing): string {
  const state = firing.isRepaired && !firing.empty ? "repaired" : runState(firing);
  return firing.hasOwnValues ? `${state} (other parameters)` : state;
}

/** What the state of a run that started does not show: `out of date: publish`, `jobs deleted`. */
export function runNotes(
  run: Noted & Pick<ScheduleFiring, "isExpired" | "hasLostFiles">,
): readonly string[] {
  return [
    run.emptyRuns && `${run.emptyRuns} in a row`,
    run.retries && `${run.retries} ${run.retries === 1 ? "retry" : "retries"}`,
    valueNote(run),
    run.outOfDate && `out of date: ${cleanLine(run.outOfDate)}`,
    run.missedAfter && `missed ${run.missedAfter} after it`,
    run.isExpired ? "jobs deleted" : run.hasLostFiles && "files deleted",
  ].flatMap((note) => note || []);
}

type Noted = Pick<
  ScheduleFiring,
  "retries" | "outOfDate" | "missedAfter" | "emptyRuns" | "previousResult" | "storedResult"
>;

const VALUE_LENGTH_MAX = 40;

/** `value 5000 → 5200`, or `value 5000` for a run that stored none. */
function valueNote({ previousResult, storedResult }: Noted): string {
  const values = storedResult ? [previousResult ?? "-", storedResult] : [previousResult ?? ""];
  const text = values.map((value) => clip(cleanLine(value), VALUE_LENGTH_MAX)).join(" → ");
  return text && `value ${text}`;
}

type GridRun = Noted &
  Qualified &
  Pick<ScheduleFiring, "failedStep"> & {
    readonly state: string;
    readonly steps: readonly { readonly name: string; readonly state: string }[];
  };

/** The step that has failed or is running, after `prefix`, and the notes of the run. */
export function runDetails(run: GridRun, prefix = ""): string {
  const { state, steps, failedStep } = run;
  const found = state === "completed" ? undefined : steps.find((step) => step.state === state);
  const name = (state === "failed" && failedStep) || found?.name;
  const step =
    name === undefined || (steps.length === 1 && !failedStep) ? [] : [prefix + cleanLine(name)];
  return [
    ...step,
    ...remarkMessages(run),
    ...runNotes({ ...run, isExpired: steps.length === 0 }),
  ].join("; ");
}

/** `running: 3 of 7 done (2 completed, 1 skipped), 2 running` */
export function backfillText(backfill: Omit<Backfill, "from" | "to">): string {
  const { state, total, running, completed, failed, skipped, detail } = backfill;
  const { empty = 0, held = 0 } = backfill;
  const results = Object.entries({
    completed: completed - empty - held,
    empty,
    held,
    failed,
    skipped,
  })
    .filter(([, count]) => count > 0)
    .map(([result, count]) => `${count} ${result}`);
  return [
    `${state}: ${completed + failed + skipped} of ${total} done`,
    results.length === 0 ? "" : ` (${results.join(", ")})`,
    running === 0 ? "" : `, ${running} running`,
    detail === "" ? "" : `; cannot start the next run: ${rejectionText(detail)}`,
  ].join("");
}

/** The glyph and tone of a run's state. */
export function firingMark(firing: Started & Pick<Firing, "isRepaired" | "outcome">): Mark {
  if (firing.hasOwnValues) return statusMark("trial");
  const state = qualifier(firing) ?? (firing.isRepaired ? "repaired" : runState(firing));
  return statusMark(state || firing.outcome);
}

const STATUS_MARKS: Readonly<Record<string, Mark>> = {
  refused: { glyph: "✗", tone: "error" },
  waiting: { glyph: "○", tone: "muted" },
  alerting: { glyph: "!", tone: "warn" },
  held: { glyph: "!", tone: "warn" },
  repaired: { glyph: "↻", tone: "ok" },
};

/** The glyph and tone of a schedule's state, or of the state of one of its runs. */
export const statusMark = (state: string): Mark =>
  STATUS_MARKS[state] ??
  (SIGNIFICANT_FIRST.includes(state) ? stateTone({ state }) : { glyph: "–", tone: "muted" });

export const alertText = (alert: { readonly schedule: string; readonly detail: string }): string =>
  cleanLine(`schedule ${alert.schedule}: ${rejectionText(alert.detail)}`);

/** `stuck, running_for`; empty without alerts. */
export const alertKinds = (alerts: readonly { readonly kind: string }[]): string =>
  cleanLine(alerts.map(({ kind }) => kind).join(", "));

/** `team data; runs as ann` */
export const sharedText = (team: string, owner: string): string =>
  cleanLine(`team ${team}; runs as ${owner.replace(/^user\//, "")}`);
