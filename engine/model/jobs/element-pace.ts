/** The fields of an array that show its progress. */
type Progress = {
  readonly finishedAt: number;
  readonly elements?: Record<"total" | "completed" | "failed" | "cancelled", number> | undefined;
};

type Batch = { readonly array?: Progress | undefined; readonly elements: readonly unknown[] };

const BATCH_MILLIS_MIN = 25;
const BATCH_MILLIS_MAX = 500;
const BATCH_SHARE = 1 / 4;
/** After a batch this large, waiting would only build a backlog. */
const LARGE_BATCH = 500;

export const finishedCount = ({ elements }: Progress): number =>
  elements === undefined ? 0 : elements.completed + elements.failed + elements.cancelled;

/**
 * The least time between two calls of `Calls.WaitElements`, so that each returns many elements. It
 * is shortest near the start and near the expected end, which it would otherwise delay.
 */
export function batchMillis({ array, elements }: Batch, elapsedMillis: number): number {
  if (array?.finishedAt !== 0 || elements.length >= LARGE_BATCH) return 0;
  const finished = finishedCount(array);
  const leftMillis = (elapsedMillis * ((array.elements?.total ?? 0) - finished)) / (finished || 1);
  const millis = Math.min(elapsedMillis, leftMillis) * BATCH_SHARE;
  return Math.min(Math.max(millis, BATCH_MILLIS_MIN), BATCH_MILLIS_MAX);
}
