import type { Result } from "../../../engine/lib/result.ts";
import type { NlError } from "../../../engine/model/error-code.ts";
import { type Values, valueFlag } from "../args.ts";
import { Interrupted } from "../interrupted.ts";
import { nlFailure, orFail } from "../nl-failure.ts";
import { EXIT_INTERRUPTED } from "../report-error.ts";
import type { World } from "../world.ts";
import { durationFlag } from "./duration-flag.ts";

/** How long a command waits: until an interrupt, or until `--timeout` has passed. */
export type WaitLimit = {
  /** Aborted when the wait ends. */
  readonly signal: AbortSignal;
  /**
   * The result of `work`, or null if the wait ends first. A client may retry for much longer than
   * the command should wait.
   */
  readonly within: <T>(work: Promise<T>) => Promise<T | null>;
};

export const TIMEOUT_ARG = valueFlag("TIME", "Stop waiting after this time and exit 9");

/** Call before any request, so that an invalid timeout is rejected before anything changes. */
export function waitLimit(args: Values<{ timeout: typeof TIMEOUT_ARG }>, world: World): WaitLimit {
  const text = args.timeout;
  const limits = text === undefined ? [] : [AbortSignal.timeout(durationFlag("timeout", text))];
  return createWaitLimit(AbortSignal.any([world.interrupted, ...limits]));
}

export function createWaitLimit(signal: AbortSignal): WaitLimit {
  const aborted = whenAborted(signal);
  return { signal, within: (work) => Promise.race([work, aborted]) };
}

/** The exit code of work that is abandoned on an interrupt or a closed output pipe. */
export async function interruptible(work: Promise<number>, { interrupted }: World) {
  return (await Promise.race([work, whenAborted(interrupted)])) ?? EXIT_INTERRUPTED;
}

/** Resolves when the signal aborts, or immediately if it already has. */
export const whenAborted = (signal: AbortSignal): Promise<null> =>
  new Promise((resolve) => {
    signal.addEventListener("abort", () => resolve(null), { once: true });
    if (signal.aborted) resolve(null);
  });

/** The response to a write. If it does not arrive in time, the outcome is unknown. */
export async function answered<T>(
  answer: Promise<Result<T, NlError>>,
  { limit, world }: { readonly limit: WaitLimit; readonly world: World },
): Promise<T> {
  const result = await limit.within(answer);
  if (result !== null) return orFail(result);
  if (world.interrupted.aborted)
    throw new Interrupted(`no response from the cluster yet; ${MAY_HAPPEN}`);
  throw nlFailure("timed_out", "no response from the cluster yet", MAY_HAPPEN);
}

const MAY_HAPPEN = "the request may still take effect and is safe to repeat";
