import type { ClusterView } from "../../state/cluster-state.ts";
import type { Evictable } from "../../state/jobs/retention.ts";

/**
 * What is deleted first at a limit (ADR-0082). Scheduled and unscheduled work each have a claim to
 * half of the capacity, so that a flood of one cannot displace the other.
 */
export function* evictionOrder<T>(view: ClusterView, evictable: Evictable<T>): Generator<T> {
  const { groups, sizeOf } = evictable;
  const others = groups.find(({ source }) => source === null);
  const unscheduled = { size: others?.size ?? 0, items: Iterator.from(others?.items() ?? []) };
  const scheduled = {
    size: groups.reduce((sum, { size }) => sum + size, 0) - unscheduled.size,
    items: view.upward.scheduledOrder(view, evictable),
  };
  for (;;) {
    const larger = unscheduled.size > scheduled.size ? unscheduled : scheduled;
    const next = larger.items.next();
    if (next.done === true) break;
    larger.size -= sizeOf(next.value);
    yield next.value;
  }
  yield* unscheduled.items;
  yield* scheduled.items;
}
