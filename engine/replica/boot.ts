import { err, ok, type Result } from "../lib/result.ts";
import type { LogStore, StorageError } from "../platform/log-store.ts";
import type { Timers } from "../platform/timers.ts";
import type { Boot, SnapshotMeta } from "../raft/types.ts";
import { type ClusterState, createEmptyState } from "../state/create-state.ts";
import { type LoadOptions, StateLoad } from "./snapshots/load-state.ts";

export type Booted = {
  readonly boot: Boot;
  /** The snapshot that the log starts from, and its state; null on a node that has just joined. */
  readonly snapshot: SnapshotMeta | null;
  readonly state: ClusterState;
};

/** Reads the log and its base snapshot. All later entries are applied again. */
export function loadNode(
  clusterId: string,
  platform: Omit<LoadOptions, "rest"> & { readonly logStore: LogStore; readonly timers: Timers },
  done: (result: Result<Booted, StorageError>) => void,
): void {
  platform.logStore.boot((booted) => {
    if (!booted.ok) {
      done(booted);
      return;
    }
    const { snapshot } = booted.value;
    if (snapshot === null) {
      done(begin(booted.value, clusterId));
      return;
    }
    const boot: Boot = { ...booted.value, applied: snapshot.index };
    // Nothing else runs yet, so there is no need to yield.
    const rest = (goOn: () => void): void => platform.timers.soon(goOn);
    new StateLoad({ ...platform, rest }, snapshot, (loaded) => {
      if (loaded.ok) done(ok({ boot, snapshot, state: loaded.value }));
      else done(err(asStorageError(loaded.error)));
    });
  });
}

/** A node that has just joined has no state or configuration until it receives a snapshot. */
function begin(boot: Boot, clusterId: string): Result<Booted, StorageError> {
  if (boot.lastIndex === 0) return ok({ boot, snapshot: null, state: createEmptyState(clusterId) });
  return err({ kind: "corrupt", detail: "the log has no snapshot to start from" });
}

const asStorageError = ({
  kind,
  detail,
}: {
  readonly kind: StorageError["kind"] | "unusable";
  readonly detail: string;
}): StorageError => ({ kind: kind === "unusable" ? "later" : kind, detail });
