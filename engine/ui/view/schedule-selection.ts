import type { Schedule, ScheduleRun } from "../../client/client.ts";
import { cleanLine } from "../../lib/clean-text.ts";
import type { Effect, UiState } from "./ui-state.ts";

export const nameOfSchedule = ({ definition }: Schedule): string =>
  cleanLine(definition?.name ?? "");

export const chosenSchedule = ({ schedules, scheduleName, view }: UiState): Schedule | undefined =>
  schedules?.find((schedule) => nameOfSchedule(schedule) === scheduleName) ??
  (view === "runs" ? undefined : schedules?.[0]);

/** The runs of the open schedule, latest first. Null until loaded. */
export const listedRuns = ({ runs, scheduleName }: UiState): readonly ScheduleRun[] | null =>
  runs?.scheduleName === scheduleName ? runs.rows : null;

export const runKey = ({ scheduledAt }: ScheduleRun): string => String(scheduledAt);

export const selectedRun = (ui: UiState): ScheduleRun | undefined =>
  listedRuns(ui)?.find((run) => runKey(run) === ui.selectedRunKey) ?? listedRuns(ui)?.[0];

/** Run and pause can be cancelled or undone immediately, so they need no confirmation. */
export function scheduleEffects(ui: UiState, kind: "run" | "pause"): readonly Effect[] {
  const { definition } = chosenSchedule(ui) ?? {};
  if (definition === undefined) return [];
  const { name, paused = false } = definition;
  return [kind === "run" ? { kind, name } : { kind, name, paused: !paused }];
}
