/** What the limit of a node's store follows from. */
export type LimitReading = {
  /** The setting `store-limit`. */
  readonly setBytes: number | null;
  readonly storedBytes: number;
  /** Free space beyond `min-free`. Negative on a low disk. */
  readonly spareBytes: number;
};

/** The other half is for running tasks, the log and other programs. */
export const STORE_SHARE = 0.5;
/** A falling limit stops this far above what the store holds. */
const HEADROOM = 1.1;

/**
 * The limit of a store. It falls only as fast as the store shrinks, so neither an upgrade nor the
 * writes of another program delete anything. `previousBytes` is null after a start.
 */
export function nextStoreLimit(previousBytes: number | null, reading: LimitReading): number {
  const { setBytes, storedBytes, spareBytes } = reading;
  const availableBytes = Math.max(0, storedBytes + spareBytes);
  if (setBytes !== null && setBytes <= availableBytes) return setBytes;
  const heldBytes = Math.min(
    previousBytes ?? Infinity,
    setBytes ?? Infinity,
    HEADROOM * storedBytes,
  );
  return Math.floor(Math.max(STORE_SHARE * availableBytes, heldBytes));
}
