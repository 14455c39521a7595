const RETRY_MILLIS = 1_000;

/** Retries an operation that fails only while a daemon is unavailable. */
export async function withRetries<T>(action: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await action();
    } catch {
      await Bun.sleep(RETRY_MILLIS);
    }
  }
}
