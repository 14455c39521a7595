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

const AWAKE_STEP_MILLIS = 1_000;
/** A timer that is this late was not just delayed by load. */
const PAUSE_MILLIS = 2_000;

/** Like `afterMillis`, but the time for which this process is suspended or stopped does not count. */
export function afterAwakeMillis(millis: number, callback: () => void): () => void {
  let timer: Timer;
  const wait = (left: number): void => {
    const step = Math.max(0, Math.min(left, AWAKE_STEP_MILLIS));
    const since = performance.now();
    timer = setTimeout(() => {
      const passed = Math.max(step, performance.now() - since);
      const rest = passed > step + PAUSE_MILLIS ? left : left - passed;
      if (rest > 0) wait(rest);
      else callback();
    }, step);
  };
  wait(millis);
  return () => clearTimeout(timer);
}
