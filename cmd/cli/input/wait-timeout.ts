import type { Result } from "../../../engine/lib/result.ts";
import { type NlError, nlError } from "../../../engine/model/error-code.ts";
import { Interrupted } from "../interrupted.ts";
import type { Invocation } from "../invocation.ts";
import { NlFailure, orFail } from "../nl-failure.ts";
import { EXIT_INTERRUPTED } from "../report-error.ts";
import type { World } from "../world.ts";
import { durationFlag } from "./duration-flag.ts";

/** How long a command waits: until an interrupt, or until `--timeout` has passed. */
export type WaitLimit = {
  /** Aborted once the wait is over. */
  readonly signal: AbortSignal;
  /**
   * What the work comes to, or null when the wait is over first: a client may be patient for much
   * longer than a command is wanted to wait.
   */
  readonly within: <T>(work: Promise<T>) => Promise<T | null>;
};

/** Read before anything is asked for: a time that is none must not be noticed after a change. */
export function waitLimit(invocation: Invocation, world: World): WaitLimit {
  const text = invocation.text("timeout");
  const limits = text === null ? [] : [AbortSignal.timeout(durationFlag("timeout", text))];
  return limitOf(AbortSignal.any([world.interrupted, ...limits]));
}

export function limitOf(signal: AbortSignal): WaitLimit {
  const ended = endOf(signal);
  return { signal, within: (work) => Promise.race([work, ended]) };
}

/** The exit code of work that is simply left when it is interrupted, or nobody reads it any more. */
export async function interruptible(work: Promise<number>, { interrupted }: World) {
  return (await Promise.race([work, endOf(interrupted)])) ?? EXIT_INTERRUPTED;
}

/** Resolves when the signal aborts, or has done so. */
export const endOf = (signal: AbortSignal): Promise<null> =>
  new Promise((resolve) => {
    signal.addEventListener("abort", () => resolve(null), { once: true });
    if (signal.aborted) resolve(null);
  });

/** What a change was answered. Nobody knows what becomes of one that was not answered in time. */
export async function answered<T>(
  answer: Promise<Result<T, NlError>>,
  { limit, world }: { readonly limit: WaitLimit; readonly world: World },
): Promise<T> {
  const result = await limit.within(answer);
  if (result !== null) return orFail(result);
  if (world.interrupted.aborted) throw new Interrupted(`nobody has answered yet; ${MAY_HAPPEN}`);
  throw new NlFailure(nlError("timed_out", "nobody has answered yet", MAY_HAPPEN));
}

const MAY_HAPPEN = "it may still happen, and can be asked for again";
