/** A time in UTC to the minute, such as `2026-12-24 10:00`. */
export const shortTime = (at: number): string =>
  new Date(at).toISOString().slice(0, 16).replace("T", " ");
