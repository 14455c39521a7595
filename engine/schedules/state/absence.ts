import { DEFERRAL_LEVEL } from "../../model/feature-level.ts";
import type { Applying } from "../../state/applying.ts";
import type { Outcome } from "../../state/command.ts";
import type { LogCommand } from "../../state/log-command.ts";
import { SCHEDULE, type Schedule } from "./schedule.ts";

/** Stores the leader's observation that steps of a schedule are away, or have returned (ADR-0142). */
export type NoteAbsence = {
  readonly kind: "note-absence";
  readonly name: string;
  /** As in `Absence`. Empty after a return. */
  readonly awaited: string;
  readonly holdsFirstSteps: boolean;
};

export const NOTE_ABSENCE: LogCommand<NoteAbsence, "noteAbsence"> = {
  kind: "note-absence",
  level: DEFERRAL_LEVEL,
  describe: ({ name, awaited }) => `schedule ${name} waits for ${awaited || "no node"}`,
  apply: applyNoteAbsence,
};

/** Whether no run of the schedule could begin, as far as the leader has noted it. */
export const isAway = ({ absence }: Schedule): boolean => absence?.holdsFirstSteps === true;

/** Call after a change of the queue or the absence. */
export function withOwedWork({ at }: Applying, schedule: Schedule): Schedule {
  const { absence, waiting } = schedule;
  if (!absence?.holdsFirstSteps || waiting.length === 0) return schedule;
  return { ...schedule, absence: { ...absence, owedSince: absence.owedSince ?? at } };
}

function applyNoteAbsence(applying: Applying, command: NoteAbsence): Outcome {
  const { name, awaited, holdsFirstSteps } = command;
  const known = applying.state.records(SCHEDULE).get(name);
  if (known === undefined) return applying.reject({ kind: "unknown-schedule", name });
  const owedSince = holdsFirstSteps ? (known.absence?.owedSince ?? null) : null;
  const absence = awaited === "" ? undefined : { awaited, holdsFirstSteps, owedSince };
  applying.put(SCHEDULE, withOwedWork(applying, { ...known, absence, delayedAfter: known.lastAt }));
  return applying.done();
}
