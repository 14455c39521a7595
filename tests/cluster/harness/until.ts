const PAUSE_MILLIS_MIN = 25;
/** The longer a wait has lasted, the rarer the polls: they take CPU time from what is awaited. */
const PAUSE_SHARE = 1 / 40;
const PAUSE_MILLIS_MAX = 250;
/** Generous, because only a real failure waits this long: a slow machine is not one. */
const LIMIT_MILLIS = 60_000;

/**
 * Polls until there is a result. Null and false mean "not yet"; on timeout, the last error is
 * reported.
 */
export async function until<T>(
  what: string,
  probe: () => Promise<T | null | false> | T | null | false,
  limitMillis = LIMIT_MILLIS,
): Promise<T> {
  const started = performance.now();
  let lastError = "";
  for (;;) {
    try {
      const answer = await probe();
      if (answer !== null && answer !== false) return answer;
      lastError = "";
    } catch (cause) {
      lastError = `: ${cause instanceof Error ? cause.message : String(cause)}`;
    }
    const waited = performance.now() - started;
    if (waited > limitMillis) {
      throw new Error(`not within ${limitMillis} ms: ${what}${lastError}`);
    }
    await Bun.sleep(Math.min(PAUSE_MILLIS_MAX, Math.max(PAUSE_MILLIS_MIN, waited * PAUSE_SHARE)));
  }
}
