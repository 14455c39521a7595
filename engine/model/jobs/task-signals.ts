/** The signals that can be sent to a job. No others are useful there. */
export const TASK_SIGNALS = [
  ...["HUP", "INT", "QUIT", "ABRT", "KILL", "USR1", "USR2", "ALRM"],
  ...["TERM", "CONT", "STOP", "WINCH"],
] as const;

export type TaskSignal = (typeof TASK_SIGNALS)[number];

/** Parses `usr1` or `SIGUSR1` as USR1. Returns null for an unsupported signal. */
export function parseSignal(text: string): TaskSignal | null {
  const name = text.toUpperCase().replace(/^SIG/, "");
  return TASK_SIGNALS.find((known) => known === name) ?? null;
}
