import { ARRAY_COUNT_MAX } from "../../../engine/model/job-spec.ts";

export type ArrayIndexes = {
  readonly items: readonly string[];
  readonly maxParallel: number | null;
};

/** Parses Slurm's `0-99%10` or `1,3,5-9:2`. Each index is the item of one element. */
export function parseArrayIndexes(text: string): ArrayIndexes | null {
  const [, list = "", parallel] = /^\[?([\d,:-]+)\]?(?:%(\d{1,6}))?$/.exec(text) ?? [];
  const items = new Set<string>();
  for (const part of list.split(",")) {
    const indexes = indexesOf(part);
    for (const index of indexes) items.add(index);
    if (indexes.length === 0 || items.size > ARRAY_COUNT_MAX) return null;
  }
  return { items: [...items], maxParallel: parallel === undefined ? null : Number(parallel) };
}

/** `5-9:2` → 5, 7, 9. Empty if the range is invalid or too long. */
function indexesOf(part: string): readonly string[] {
  const [, first, last = first, step = "1"] = /^(\d+)(?:-(\d+))?(?::([1-9]\d*))?$/.exec(part) ?? [];
  const count = Math.floor((Number(last) - Number(first)) / Number(step)) + 1;
  if (!(count > 0 && count <= ARRAY_COUNT_MAX)) return [];
  return Array.from({ length: count }, (_, i) => `${Number(first) + i * Number(step)}`);
}
