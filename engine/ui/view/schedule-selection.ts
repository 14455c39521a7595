import type { Schedule, ScheduleRun } from "../../client/client.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { runMatches, scheduleMatches } from "./lists/row-filters.ts";
import type { Effect, UiState } from "./ui-state.ts";

export const nameOfSchedule = ({ definition }: Schedule): string =>
  cleanLine(definition?.name ?? "");

/** Problems first; otherwise by name, as the server lists them. */
export const listedSchedules = ({ schedules, filter }: UiState): readonly Schedule[] =>
  (schedules ?? [])
    .filter((schedule) => scheduleMatches(filter, schedule))
    .sort((a, b) => urgency(b) - urgency(a));

function urgency({ state, alerts }: Schedule): number {
  if (state === "failed") return 3;
  return alerts.length > 0 ? 2 : Number(state === "held");
}

export function chosenSchedule(ui: UiState): Schedule | undefined {
  const isChosen = (schedule: Schedule): boolean => nameOfSchedule(schedule) === ui.scheduleName;
  if (ui.view === "runs") return ui.schedules?.find(isChosen);
  const listed = listedSchedules(ui);
  return listed.find(isChosen) ?? listed[0];
}

/** The runs of the open schedule, latest first. Null until loaded. */
export function listedRuns(ui: UiState): readonly ScheduleRun[] | null {
  if (ui.runs?.scheduleName !== ui.scheduleName) return null;
  const timezone = chosenSchedule(ui)?.definition?.timezone ?? "";
  return ui.runs.rows.filter((run) => runMatches(ui.filter, run, timezone));
}

export const runKey = ({ scheduledAt }: ScheduleRun): string => String(scheduledAt);

export const selectedRun = (ui: UiState): ScheduleRun | undefined =>
  listedRuns(ui)?.find((run) => runKey(run) === ui.selectedRunKey) ?? listedRuns(ui)?.[0];

/** A pause can be undone immediately, so it needs no confirmation. */
export function pauseEffects(ui: UiState): readonly Effect[] {
  const { definition } = chosenSchedule(ui) ?? {};
  if (definition === undefined) return [];
  const { name, paused = false } = definition;
  return [{ kind: "pause", name, paused: !paused }];
}
