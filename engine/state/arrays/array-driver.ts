import type { JobId } from "../../model/ids.ts";
import type { Attempt, ClusterView } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";

/** The first elements are assigned first, but some may have been cancelled. */
const FIRST_COUNT = 8;

/**
 * Attempts of an array, whose first decides the kind of driver for all elements. A large array has
 * deleted its first elements, so later ones follow, at halving distances from the newest.
 */
export function* earlyAttempts(view: ClusterView, arrayId: JobId): Generator<Attempt> {
  const array = view.jobs.get(arrayId);
  if (array === undefined) return;
  const created = array.links?.elements?.created ?? 0;
  const only = specOf(array.spec).array?.only ?? [];
  for (const position of positionsBelow(created)) {
    const element = view.element(arrayId, only[position] ?? position);
    if (element !== undefined) yield* view.attemptsOf(element.id);
  }
}

function* positionsBelow(count: number): Generator<number> {
  for (let position = 0; position < Math.min(count, FIRST_COUNT); position++) yield position;
  for (let distance = count >> 1; distance > 0; distance >>= 1) yield count - distance;
}
