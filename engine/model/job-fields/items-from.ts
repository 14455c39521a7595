import type { ArraySpec, JobSpec } from "../job-spec.ts";

/** The items are stored in the spec, and a partial rerun submits that spec in one log entry. */
export const ITEMS_FROM_BYTES_MAX = 256 * 1024;
export const ITEMS_FROM_COUNT_MAX = 10_000;
/** An item is an environment variable, which Linux limits to 128 KiB. */
export const ITEM_BYTES_MAX = 64 * 1024;
/** Of the blob that `items_hash` names. Each item ends up in its element's record. */
export const ITEMS_BLOB_BYTES_MAX = 32 * 1024 * 1024;

/** In the plan of a rerun, followed by the name of the step that lists the items. */
export const OLDER_ITEMS_REASON = "keeps the items of an earlier run of";

/** Whether the leader lists the items when the array starts: from a result, or the nodes. */
export const isListedAtStart = (array: Pick<ArraySpec, "itemsFrom" | "allNodes">): boolean =>
  array.itemsFrom !== undefined || array.allNodes === true;

/** Whether those items have not been listed yet. */
export const lacksItems = (array: ArraySpec | null): boolean =>
  array !== null && isListedAtStart(array) && array.count === 0;

/** The array as it was before its items were read. */
export const withoutItems = (array: ArraySpec): ArraySpec =>
  isListedAtStart(array) ? { ...array, count: 0, items: [], only: [] } : array;

/** Keeps `items_from` in step with `after`, when names or old ids are replaced there. */
export function renameItemsSource(spec: JobSpec, rename: (job: string) => string): JobSpec {
  const { array } = spec;
  if (array?.itemsFrom === undefined) return spec;
  return { ...spec, array: { ...array, itemsFrom: rename(array.itemsFrom) } };
}

/** `items_from` implies that the job waits for the success of that job. */
export function withItemsDependency(spec: JobSpec): JobSpec {
  const source = spec.array?.itemsFrom;
  if (source === undefined || spec.after.some(({ job }) => job === source)) return spec;
  return { ...spec, after: [...spec.after, { job: source, when: "success" }] };
}
