import type { Schedule } from "../../client/client.ts";
import { cleanLine } from "../../lib/clean-text.ts";
import type { Effect, UiState } from "./ui-state.ts";

export const nameOfSchedule = ({ definition }: Schedule): string =>
  cleanLine(definition?.name ?? "");

export const chosenSchedule = ({ schedules, scheduleName }: UiState): Schedule | undefined =>
  schedules?.find((schedule) => nameOfSchedule(schedule) === scheduleName) ?? schedules?.[0];

/** Run and pause can be cancelled or undone immediately, so they need no confirmation. */
export function scheduleEffects(ui: UiState, kind: "run" | "pause"): readonly Effect[] {
  const { definition } = chosenSchedule(ui) ?? {};
  if (definition === undefined) return [];
  const { name, paused = false } = definition;
  return [kind === "run" ? { kind, name } : { kind, name, paused: !paused }];
}
