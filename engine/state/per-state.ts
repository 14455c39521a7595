import type { ClusterView } from "./cluster-state.ts";

/** Caches a value until any record changes, so it is also valid while an entry is applied. */
export function perState<T>(create: (view: ClusterView) => T): (view: ClusterView) => T {
  const cache = new WeakMap<ClusterView, { readonly changeCount: number; readonly value: T }>();
  return (view) => {
    const known = cache.get(view);
    if (known?.changeCount === view.changeCount) return known.value;
    const value = create(view);
    cache.set(view, { changeCount: view.changeCount, value });
    return value;
  };
}
