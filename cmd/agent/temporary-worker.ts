import type { NodeConfig } from "../../engine/model/node/node-config.ts";
import type { NodeLogger } from "../../engine/node/bun-platform.ts";
import { isTemporaryWorker } from "../../engine/node/known-servers.ts";
import type { RunningNode } from "../../engine/node/server.ts";
import type { TemporaryWorker } from "../../engine/node/worker.ts";
import { UsageError } from "../cli/usage-error.ts";
import { stopTaskHosts } from "../data-root/node-process.ts";
import { jobDeadlineMillis } from "./drain-on-exit.ts";

type Leaving = TemporaryWorker & {
  readonly directory: string;
  readonly config: Pick<NodeConfig, "drainOnExitMillis">;
  readonly stopping: AbortSignal;
  readonly logger: NodeLogger;
};

/** Slurm and most spot markets allow 30 s after SIGTERM. */
const SIGNAL_MILLIS = 25_000;
/** A worker that is due to leave stops waiting for a cluster that is unreachable for this long. */
const LEADERLESS_MILLIS = 60_000;
const POLL_MILLIS = 250;

const UNREACHABLE =
  "this worker cannot leave, because the cluster is unreachable; it is removed after an hour";
const TOO_SLOW = "this worker stopped before it had left; allow more time with --drain-on-exit";

export function rejectLimitsUnlessTemporary(directory: string, config: NodeConfig): void {
  const hasLimits = config.idleExitMillis !== null || config.lifetimeMillis !== null;
  if (!hasLimits || isTemporaryWorker(directory)) return;
  throw new UsageError(
    "--idle-exit and --lifetime are only for temporary workers, and this node is not one",
    "omit them, or join with an empty directory and a token from nl cluster join --worker --temporary",
  );
}

/**
 * Runs a temporary worker to its end. Resolves to null if it left the cluster at its own request,
 * and otherwise to the reason why it stopped.
 */
export async function runTemporaryWorker(
  node: RunningNode,
  leaving: Leaving,
): Promise<string | null> {
  const { directory, departure, logger } = leaving;
  const givenUp = Promise.withResolvers<string>();
  const watch = new DepartureWatch(leaving);
  const timer = setInterval(() => {
    const reason = watch.check(performance.now());
    if (reason !== null) givenUp.resolve(reason);
  }, POLL_MILLIS);
  // The cluster rejects the worker as soon as it is removed.
  const removed = node.failed.then(({ reason }) => (departure.reason === null ? reason : null));
  const failure = await Promise.race([removed, givenUp.promise]);
  clearInterval(timer);
  if (failure === null) logger.log("info", `left the cluster: ${departure.reason}`);
  await node.stop();
  // No agent will adopt their tasks.
  stopTaskHosts(directory);
  return failure;
}

/** Handles what heartbeats cannot: a signal, and a cluster that does not respond. */
class DepartureWatch {
  readonly #leaving: Leaving;
  #ledAtMillis = performance.now();
  #exitAtMillis = Number.POSITIVE_INFINITY;

  constructor(leaving: Leaving) {
    this.#leaving = leaving;
  }

  /** Returns a reason to stop without having left, or null. */
  check(now: number): string | null {
    const { executor, departure, stopping } = this.#leaving;
    if (stopping.aborted && this.#exitAtMillis === Number.POSITIVE_INFINITY) this.#onSignal(now);
    if (now >= this.#exitAtMillis) return TOO_SLOW;
    if (executor.isLed) this.#ledAtMillis = now;
    if (now - this.#ledAtMillis < LEADERLESS_MILLIS) return null;
    departure.review(executor.isBusy);
    const mayFinishJobs = executor.isBusy && departure.leaveWithinMillis !== 0;
    return departure.reason === null || mayFinishJobs ? null : UNREACHABLE;
  }

  #onSignal(now: number): void {
    const { executor, departure, config, logger } = this.#leaving;
    const millis = config.drainOnExitMillis ?? SIGNAL_MILLIS;
    this.#exitAtMillis = now + millis;
    logger.log("info", "draining, and then leaving the cluster");
    departure.leave("it received a signal", jobDeadlineMillis(millis));
    executor.reportSoon();
  }
}
