/**
 * Milliseconds until the next periodic poll. Polls are aligned to multiples of their period, so
 * that those of all modules coincide and an idle node wakes up once for all of them. The first
 * delay is 0.5 to 1.5 periods, and later ones are exactly one period.
 */
export function pollDelayMillis(nowMillis: number, periodMillis: number): number {
  const left = periodMillis - (nowMillis % periodMillis);
  return left < periodMillis / 2 ? left + periodMillis : left;
}
