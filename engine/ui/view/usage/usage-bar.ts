import type { Tone } from "../format.ts";
import { type Line, span } from "../line.ts";

/** An amount of CPU or memory. `used` is undefined if it was not measured. */
export type Amounts = {
  readonly used: number | undefined;
  readonly reserved: number;
  readonly total: number;
};

export const BAR_LEGEND: Line = [span("▀", "ok"), span(" used  ▄ reserved", "muted")];

/** Shares of the total from which use is highlighted. */
const [HIGH, CRITICAL] = [0.75, 0.9];

/**
 * Two bars in one row: the upper half is the use, the lower half the reservation. Either may be the
 * longer one, and both can be read without colour.
 */
export function usageBar({ used = 0, reserved, total }: Amounts, cells: number): Line {
  const cellsOf = (amount: number): number =>
    amount <= 0 || total <= 0
      ? 0
      : Math.min(cells, Math.max(1, Math.round((cells * amount) / total)));
  const [upper, lower] = [cellsOf(used), cellsOf(reserved)];
  const both = Math.min(upper, lower);
  return [
    span("█".repeat(both) + "▀".repeat(upper - both), usageTone(used / total)),
    span("▄".repeat(lower - both) + "·".repeat(cells - Math.max(upper, lower)), "muted"),
  ];
}

function usageTone(share: number): Tone {
  if (share >= CRITICAL) return "error";
  return share >= HIGH ? "warn" : "ok";
}
