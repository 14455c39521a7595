/** Calls `fire` when its event happens, possibly at once. Returns a function that unsubscribes. */
export type Trigger = (fire: () => void) => () => void;

type Emitter = Record<"on" | "off", (event: string, listener: () => void) => unknown>;

/** Resolves at the first event, and unsubscribes from all of them. */
export function firstOf(...triggers: readonly Trigger[]): Promise<void> {
  return new Promise((resolve) => {
    const stops: (() => void)[] = [];
    let hasFired = false;
    const fire = (): void => {
      hasFired = true;
      for (const stop of stops.splice(0)) stop();
      resolve();
    };
    for (const trigger of triggers) {
      stops.push(trigger(fire));
      if (hasFired) return fire();
    }
  });
}

export const whenAborted =
  (signal: AbortSignal | null): Trigger =>
  (fire) => {
    if (signal?.aborted) fire();
    signal?.addEventListener("abort", fire);
    return () => signal?.removeEventListener("abort", fire);
  };

export const whenEmitted =
  (emitter: Emitter, event: string): Trigger =>
  (fire) => {
    emitter.on(event, fire);
    return () => emitter.off(event, fire);
  };
