import type { JobSpec } from "../../proto/gen/nl/v1/spec.ts";
import { hasLayout } from "../model/job-fields/item-values.ts";
import { isListedAtStart } from "../model/job-fields/items-from.ts";

/** An element does not repeat the items of its array, except where released versions did. */
export function elementSpec(spec: JobSpec): JobSpec {
  const { array } = spec;
  if (array === undefined) return spec;
  if (array.itemsHash !== undefined) return { ...spec, array: { ...array, only: [] } };
  const omitsItems = isListedAtStart(array) || array.placeholders || hasLayout(array);
  return omitsItems ? { ...spec, array: { ...array, items: [] } } : spec;
}
