import type { ClusterView } from "./cluster-state.ts";

/** Caches a value until the next entry. Not for apply, which changes the state within an entry. */
export function perState<T>(create: (view: ClusterView) => T): (view: ClusterView) => T {
  const cache = new WeakMap<ClusterView, { readonly appliedIndex: number; readonly value: T }>();
  return (view) => {
    const known = cache.get(view);
    if (known?.appliedIndex === view.appliedIndex) return known.value;
    const value = create(view);
    cache.set(view, { appliedIndex: view.appliedIndex, value });
    return value;
  };
}
