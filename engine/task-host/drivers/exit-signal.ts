import { constants } from "node:os";

/**
 * A sandbox, like a shell, reports a signal as exit code 128 + its number. Only signals that
 * terminate programs are decoded; other codes above 128 are the program's own.
 */
export function signalOf(exitCode: number): string {
  return DEADLY.find((name) => exitCode === 128 + signalNumber(name)) ?? "";
}

/** Returns 0 for an unknown signal. */
export const signalNumber = (name: string): number =>
  constants.signals[name as NodeJS.Signals] ?? 0;

/** Returns an empty string for an unknown signal. */
export const signalName = (number: number): string =>
  Object.keys(constants.signals).find((name) => signalNumber(name) === number) ?? "";

const DEADLY = [
  ...["SIGHUP", "SIGINT", "SIGQUIT", "SIGILL", "SIGTRAP", "SIGABRT", "SIGBUS", "SIGFPE"],
  ...["SIGKILL", "SIGSEGV", "SIGPIPE", "SIGALRM", "SIGTERM", "SIGXCPU", "SIGXFSZ", "SIGSYS"],
];
