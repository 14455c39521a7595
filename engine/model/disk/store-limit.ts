/** What the limit of a node's store follows from. */
export type LimitReading = {
  /** The setting `store-limit`. */
  readonly setBytes: number | null;
  readonly storedBytes: number;
  /** Free space beyond `min-free`. Negative on a low disk. */
  readonly spareBytes: number;
  readonly minFreeBytes: number;
};

/** The other half is for running tasks, the log and other programs. */
export const STORE_SHARE = 0.5;
/**
 * A falling limit stops this share above what the store holds. It also stops at this share of
 * `min-free`, so that an empty store on a low disk keeps the output of the jobs that are running.
 */
const HEADROOM = 0.1;

/**
 * The limit of a store. It falls only as fast as the store shrinks, so neither an upgrade nor the
 * writes of another program delete anything. `previousBytes` is null after a start, unless the
 * limit was held.
 */
export function nextStoreLimit(previousBytes: number | null, reading: LimitReading): number {
  const { setBytes, storedBytes, minFreeBytes } = reading;
  const floorBytes = Math.max(storedBytes + HEADROOM * storedBytes, HEADROOM * minFreeBytes);
  const heldBytes = Math.min(previousBytes ?? Infinity, setBytes ?? Infinity, floorBytes);
  return Math.floor(Math.max(targetBytes(reading), heldBytes));
}

/** Whether the limit is higher than the available space suggests. */
export const isHeld = (limitBytes: number, reading: LimitReading): boolean =>
  limitBytes > targetBytes(reading);

function targetBytes({ setBytes, storedBytes, spareBytes }: LimitReading): number {
  const availableBytes = Math.max(0, storedBytes + spareBytes);
  return setBytes !== null && setBytes <= availableBytes ? setBytes : STORE_SHARE * availableBytes;
}
