/** Measurements of a data directory's disk. */
export type DiskState = {
  /** Bytes available to this user. */
  readonly freeBytes: number;
  readonly hasBallast: boolean;
  /** The result of the previous check. */
  readonly wasLow: boolean;
};

export type DiskAssessment = {
  /** The node accepts no new work. */
  readonly isLow: boolean;
  readonly ballast: "release" | "make" | "leave";
};

/** Released when the disk is full, so that the log can be opened and compacted. */
export const BALLAST_BYTES = 64 * 1024 * 1024;
/** Below this the disk counts as full, because the next transactions may not fit. */
export const FULL_BYTES = 16 * 1024 * 1024;
/** Hysteresis: low space ends above its threshold, so that the status does not flap. */
const ENOUGH = 1.1;

/** The free space at which a low disk is no longer low. */
export const enoughBytes = (minFreeBytes: number): number => Math.ceil(minFreeBytes * ENOUGH);

/** Pure: the same measurements give the same result. */
export function assessDisk(state: DiskState, minFreeBytes: number): DiskAssessment {
  const { freeBytes, hasBallast, wasLow } = state;
  const isLow = freeBytes < minFreeBytes * (wasLow ? ENOUGH : 1);
  if (hasBallast) return { isLow, ballast: freeBytes < FULL_BYTES ? "release" : "leave" };
  // Never create the ballast if that would itself make space low.
  const isAmple = freeBytes >= Math.max(minFreeBytes * ENOUGH, FULL_BYTES) + BALLAST_BYTES;
  return { isLow, ballast: isAmple && !isLow ? "make" : "leave" };
}
