const PAUSE_MILLIS_MIN = 25;
/** The longer a wait has lasted, the rarer the polls: they take CPU time from what is awaited. */
const PAUSE_SHARE = 1 / 40;
/** So are those of a costly probe, such as one that starts nl. */
const PAUSE_PER_PROBE = 3;
const PAUSE_MILLIS_MAX = 300;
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
    const probedAt = performance.now();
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
    const probeMillis = performance.now() - probedAt;
    const pause = Math.max(PAUSE_MILLIS_MIN, waited * PAUSE_SHARE, probeMillis * PAUSE_PER_PROBE);
    await Bun.sleep(Math.min(PAUSE_MILLIS_MAX, pause));
  }
}
