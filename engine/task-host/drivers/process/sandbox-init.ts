import type { StepFailure } from "../launcher/plan.ts";
import type { Background } from "./background-wait.ts";
import { descendantsOf, innermostPid, mayHaveOpen } from "./process-table.ts";
import { readPipe } from "./read-pipe.ts";
import { sessionBelow } from "./session-work.ts";

/** The lines that the launcher writes to `STATUS_FD`. Each is null if the socket closes without it. */
export type SandboxStatus = {
  /** The command's pid inside the sandbox. */
  readonly mainPid: Promise<number | null>;
  /** Sent only by process 1, which then waits for `close`. */
  readonly exitCode: Promise<number | null>;
  /** Sent instead of the pid. */
  readonly failure: () => StepFailure | null;
  readonly close: () => void;
};

export type Descendants = Omit<Background, "holdsOutput">;

const STATUS_BYTES_MAX = 64;

export function readStatus(fd: number): SandboxStatus {
  const mainPid = Promise.withResolvers<number | null>();
  const exitCode = Promise.withResolvers<number | null>();
  let text = "";
  const reader = readPipe(fd, (bytes) => {
    text = `${text}${Buffer.from(bytes).toString("latin1")}`.slice(0, STATUS_BYTES_MAX);
    const [, pid, code] = /^(\d+)\n(?:(\d{1,3})\n)?/.exec(text) ?? [];
    if (pid !== undefined) mainPid.resolve(Number(pid));
    if (code !== undefined) exitCode.resolve(Number(code));
  });
  void reader.ended.then(() => {
    mainPid.resolve(null);
    exitCode.resolve(null);
  });
  const failure = (): StepFailure | null => parseFailure(text);
  return { mainPid: mainPid.promise, exitCode: exitCode.promise, failure, close: reader.cancel };
}

/** Null unless the text begins with the launcher's report of a failed step. */
export function parseFailure(text: string): StepFailure | null {
  const [, step, errno] = /^(\d+) (\d+)\n/.exec(text) ?? [];
  return step === undefined ? null : { step: Number(step), errno: Number(errno) };
}

/** The processes of the sandbox below `rootPid`, except its process 1. */
export function sandboxProcesses(rootPid: number, mainPid: number | null): Descendants {
  const init = descendantsOf(rootPid).find(({ pid }) => innermostPid(pid) === 1);
  if (init === undefined) return { processes: () => [], isInSession: () => false };
  return processesBelow(init.pid, mainPid);
}

/** The processes below the parent of a command, which adopts their orphans. */
export const processesBelow = (parentPid: number, mainPid: number | null): Descendants => ({
  processes: () => descendantsOf(parentPid).map(({ pid }) => pid),
  isInSession: sessionBelow(parentPid, mainPid),
});

/** The sandbox's own programs keep the output open, so its pipes do not show what else does. */
export const withOutput = (found: Descendants, outputPipes: readonly string[]): Background => ({
  ...found,
  holdsOutput: () => found.processes().some((pid) => mayHaveOpen(pid, outputPipes)),
});
