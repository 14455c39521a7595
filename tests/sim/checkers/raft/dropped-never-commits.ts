import { type Checker, describeAt, must } from "../../checker.ts";

const NAME = "dropped never commits";
const TERMS_MAX = 2 ** 20;

/**
 * A proposal that its node reports as overwritten is never committed, so the client may retry it.
 */
export function droppedNeverCommits(): Checker {
  const dropped = new Set<number>();
  const applied = new Set<number>();
  return {
    name: NAME,
    onDropped: (index, term) => {
      const key = index * TERMS_MAX + term;
      dropped.add(key);
      must(!applied.has(key), NAME, () => `${describeAt(term, index)} is dropped, but committed`);
    },
    onApplied: ({ disk }, index) => {
      const term = disk.written.termAt(index);
      if (term === null) return;
      const key = index * TERMS_MAX + term;
      applied.add(key);
      must(!dropped.has(key), NAME, () => `${describeAt(term, index)} is committed, but dropped`);
    },
  };
}
