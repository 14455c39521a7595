type BatchLimits<T> = {
  readonly countMax: number;
  readonly bytesMax: number;
  readonly bytesOf: (item: T) => number;
};

/** Keeps the order. An item that exceeds `bytesMax` is a batch of its own. */
export function* inBatches<T>(items: readonly T[], limits: BatchLimits<T>): Generator<T[]> {
  let batch: T[] = [];
  let bytes = 0;
  for (const item of items) {
    const itemBytes = limits.bytesOf(item);
    const isFull = batch.length === limits.countMax || bytes + itemBytes > limits.bytesMax;
    if (isFull && batch.length > 0) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(item);
    bytes += itemBytes;
  }
  if (batch.length > 0) yield batch;
}
