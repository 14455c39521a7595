import type { Applying } from "../../../state/applying.ts";
import type { KeepNote } from "../../../state/blobs/keep-note.ts";
import { SCHEDULE, type Schedule } from "../schedule.ts";
import { healthOf, updateHealth } from "./schedule-health.ts";
import { applyAlertChange } from "./set-alerts.ts";

/** Deletions within this time of a reported one send no message. Each nightly run still sends one. */
const LOSS_MESSAGE_MILLIS = 20 * 3_600_000;

/** A note on a deletion counts only if the entry has carried it out. */
export function applyKeepNotes(
  applying: Applying,
  notes: readonly KeepNote[],
  wasLost: (id: string) => boolean,
): void {
  for (const note of notes) {
    const schedule = applying.state.records(SCHEDULE).get(note.schedule);
    const counts = note.lostIds.length === 0 || note.lostIds.some(wasLost);
    if (schedule !== undefined && counts) applyKeepNote(applying, schedule, note);
  }
}

/** An alert sends one message for the risk and one on each day with a deletion. It can last for years. */
function applyKeepNote(applying: Applying, schedule: Schedule, note: KeepNote): void {
  const { state, at } = applying;
  const { detail } = note;
  const health = healthOf(state, schedule.id, at);
  const active = health.alerts.find(({ kind }) => kind === "keep");
  const isLoss = note.lostIds.length > 0;
  const { keepLostAt = -Infinity } = health;
  const hadLoss = active !== undefined && keepLostAt >= active.since;
  const isUrgent = note.isUrgent === true;
  const reportsLoss = isLoss && (!hadLoss || isUrgent || at - keepLostAt >= LOSS_MESSAGE_MILLIS);
  const isCurrent = isLoss || !hadLoss;
  updateHealth(applying, schedule, {
    alerts: health.alerts.map((one) => (one === active && isCurrent ? { ...one, detail } : one)),
    keepAtRiskAt: at,
    ...(reportsLoss && { keepLostAt: at }),
  });
  if (active === undefined || reportsLoss)
    applyAlertChange(applying, schedule, { kind: "keep", state: "firing", detail, jobId: "" });
}
