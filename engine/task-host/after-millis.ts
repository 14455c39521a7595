/** `setTimeout` fires immediately if its delay exceeds this. */
const TIMEOUT_MILLIS_MAX = 2 ** 31 - 1;

/** A timeout of any length, on the monotonic clock. Returns a function that cancels it. */
export function afterMillis(millis: number, callback: () => void): () => void {
  let timer: Timer;
  const wait = (left: number): void => {
    const step = Math.min(left, TIMEOUT_MILLIS_MAX);
    timer = setTimeout(() => (left > step ? wait(left - step) : callback()), Math.max(0, step));
  };
  wait(millis);
  return () => clearTimeout(timer);
}
