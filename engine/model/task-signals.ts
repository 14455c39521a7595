/** What the program of a job can be told; no other signal has a use there. */
export const TASK_SIGNALS = [
  ...["HUP", "INT", "QUIT", "ABRT", "KILL", "USR1", "USR2", "ALRM"],
  ...["TERM", "CONT", "STOP", "WINCH"],
] as const;

export type TaskSignal = (typeof TASK_SIGNALS)[number];

/** `usr1` and `SIGUSR1` are USR1; null: not one of them. */
export function parseSignal(text: string): TaskSignal | null {
  const name = text.toUpperCase().replace(/^SIG/, "");
  return TASK_SIGNALS.find((known) => known === name) ?? null;
}
