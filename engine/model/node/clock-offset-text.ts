import { formatDuration } from "../../lib/time/format-duration.ts";

/** As in "n3 is 5m00s ahead of the others". */
export const clockOffsetText = (aheadMillis: number): string =>
  `${formatDuration(Math.abs(aheadMillis))} ${aheadMillis > 0 ? "ahead of" : "behind"}`;
