const EXIT_TIMEOUT = 124;
/** The job never ran, or its outcome is unknown. */
const EXIT_NO_RESULT = 125;
const SIGNAL_BASE = 128;
/** 128 + SIGKILL, as a shell or a container runtime reports it. */
export const EXIT_KILLED = 137;

/** By their numbers on Linux, from 1. A table, because `apply` must not depend on the machine. */
const SIGNALS =
  `HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT
  STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS`.split(/\s+/);

/** The exit code of a failure, as `nl wait` reports it and as `on_exit` and `not_on_exit` match it. */
export function failureExitCode(failure: {
  readonly reason: string;
  readonly exitCode: number | null;
  readonly signal: string;
}): number {
  const { reason, exitCode, signal } = failure;
  if (reason === "timeout") return EXIT_TIMEOUT;
  if (["oom-killed", "killed", "output-limit"].includes(reason)) return EXIT_KILLED;
  if (exitCode !== null) return exitCode;
  if (signal === "") return EXIT_NO_RESULT;
  return SIGNAL_BASE + SIGNALS.indexOf(signal.replace(/^SIG/, "")) + 1;
}
