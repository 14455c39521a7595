import { OLDEST_LEVEL } from "../model/feature-level.ts";
import type { Term } from "../model/ids.ts";
import type { StorageError } from "../platform/log-store.ts";
import type { ConfState } from "../raft/types.ts";
import type { ClusterView } from "../state/cluster-state.ts";
import type { Fact } from "../state/fact.ts";
import type { Applied, ReplicaListener, RoleEvent } from "./replica.ts";

/** The replica's subscribers, called in order of subscription. */
export class Listeners {
  readonly #all = new Set<ReplicaListener>();

  add(listener: ReplicaListener): () => void {
    this.#all.add(listener);
    return () => this.#all.delete(listener);
  }

  applied(applied: readonly Applied[]): void {
    for (const listener of this.#all) listener.onApplied?.(applied);
  }

  facts(facts: readonly Fact[], view: ClusterView): void {
    for (const listener of this.#all) listener.onFacts?.(facts, view);
  }

  restored(view: ClusterView): void {
    // Listeners would take the jobs that an older level's view omits for deleted.
    if (view.featureLevel < OLDEST_LEVEL) return;
    for (const listener of this.#all) listener.onRestored?.(view);
  }

  role(event: RoleEvent): void {
    for (const listener of this.#all) listener.onRole?.(event);
  }

  conf(conf: ConfState): void {
    for (const listener of this.#all) listener.onConf?.(conf);
  }

  leading(term: Term): void {
    for (const listener of this.#all) listener.onLeading?.(term);
  }

  stopped(reason: string, error: StorageError | null, isRemoved = false): void {
    for (const listener of this.#all) listener.onStopped?.(reason, error, isRemoved);
  }
}
