const EVERY_MILLIS = 25;
/** Generous, because only a real failure waits this long: a slow machine is not one. */
const LIMIT_MILLIS = 60_000;

/**
 * Polls until there is a result. Null and false mean "not yet"; on timeout, the last error is
 * reported.
 */
export async function until<T>(
  what: string,
  ask: () => Promise<T | null | false> | T | null | false,
  limitMillis = LIMIT_MILLIS,
): Promise<T> {
  const deadline = performance.now() + limitMillis;
  let trouble = "";
  for (;;) {
    try {
      const answer = await ask();
      if (answer !== null && answer !== false) return answer;
      trouble = "";
    } catch (cause) {
      trouble = `: ${cause instanceof Error ? cause.message : String(cause)}`;
    }
    if (performance.now() > deadline) {
      throw new Error(`not within ${limitMillis} ms: ${what}${trouble}`);
    }
    await Bun.sleep(EVERY_MILLIS);
  }
}
