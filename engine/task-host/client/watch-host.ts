import { readFileSync } from "node:fs";
import { orNull, type Result } from "../../lib/result.ts";
import type { Logger } from "../../platform/logger.ts";
import { afterMillis } from "../after-millis.ts";
import { hasMissedScope, tryScope } from "../drivers/process/host-scope.ts";
import { readEnvironment, runsAnotherExecutable } from "../executable.ts";

/** What the machine reports about a host's process. */
export type HostChecks = {
  readonly runsAnotherExecutable: (pid: number) => boolean;
  readonly hasOtherDockerAccess: (pid: number) => boolean;
  readonly hasMissedScope: (pid: number) => boolean;
  readonly tryScope: () => Promise<Result<void, string>>;
};

type Watch = {
  readonly checks?: HostChecks | undefined;
  readonly logger: Logger;
  readonly onOutdated: (why: string) => void;
};

const SYSTEM_CHECKS: HostChecks = {
  runsAnotherExecutable,
  hasOtherDockerAccess,
  hasMissedScope,
  tryScope,
};

const RETRY_MILLIS = 2_000;
const RETRY_MILLIS_MAX = 300_000;

/**
 * Reports once that a new host would be better than this one: immediately if it is of another build
 * or reaches Docker differently, or as soon as the scope that it missed is available. Returns a
 * function that stops watching.
 */
export function watchHost(pid: number, watch: Watch): () => void {
  const { checks = SYSTEM_CHECKS, logger, onOutdated } = watch;
  let isStopped = false;
  let cancel: () => void = () => undefined;
  const awaitScope = async (delayMillis: number): Promise<void> => {
    const scope = await checks.tryScope();
    if (isStopped) return;
    if (scope.ok) return onOutdated("it started without its systemd scope");
    if (delayMillis === RETRY_MILLIS) {
      const message = "the task host has no systemd scope, so jobs may run without limits";
      logger.log("warn", message, { why: scope.error });
    }
    const nextMillis = Math.min(2 * delayMillis, RETRY_MILLIS_MAX);
    cancel = afterMillis(delayMillis, () => void awaitScope(nextMillis));
  };
  if (checks.runsAnotherExecutable(pid)) onOutdated("it runs another build of nl");
  else if (checks.hasOtherDockerAccess(pid)) onOutdated("it has other groups or DOCKER_ variables");
  else if (checks.hasMissedScope(pid)) void awaitScope(RETRY_MILLIS);
  return () => {
    isStopped = true;
    cancel();
  };
}

/** Both are fixed when a process starts, so a restart of the agent alone would not apply them. */
function hasOtherDockerAccess(pid: number): boolean {
  const [own, other] = [dockerAccessOf(process.pid), dockerAccessOf(pid)];
  return own !== null && other !== null && own !== other;
}

function dockerAccessOf(pid: number): string | null {
  const env = readEnvironment(pid);
  const status = orNull(() => readFileSync(`/proc/${pid}/status`, "latin1"));
  if (env === null || status === null) return null;
  const variables = Object.entries(env).filter(([name, value]) => /^DOCKER_/.test(name) && value);
  return JSON.stringify([/^Groups:.*/m.exec(status)?.[0], variables.sort()]);
}
