import { type BlobId, type Holder, OBJECT_STORE } from "../../../../engine/model/blobs/blob-id.ts";
import type { NodeId } from "../../../../engine/model/ids.ts";
import { BLOB, type BlobRecord } from "../../../../engine/state/blobs/blob.ts";
import { EVACUATION } from "../../../../engine/state/blobs/evacuation.ts";
import type { ClusterView } from "../../../../engine/state/cluster-state.ts";
import { must } from "../../checker.ts";
import type { Coverage } from "../../coverage.ts";
import { EPOCH_MILLIS } from "../../world/sim-process.ts";
import type { Disks } from "./copies-survive.ts";

type Drain = {
  readonly startedAt: number;
  /** In virtual time. */
  readonly sinceMillis: number;
  /** The blobs that the node had when it began, each with the holders that it has had since. */
  readonly holders: Map<BlobId, Set<Holder>>;
  /** It has completed, or the node was lost. */
  isSettled: boolean;
};

type World = {
  readonly disks: Disks;
  readonly coverage: Coverage;
  readonly nowMillis: () => number;
  readonly isDown: (holder: Holder) => boolean;
};

/** A message may arrive this long after its sender has died. */
const IN_FLIGHT_MILLIS = 300;

/**
 * A drain or a leave completes only when each blob of its node has a copy on a holder that has been
 * running since it began. Otherwise it must name the data, unless its node is lost.
 */
export class DrainsKeepData {
  readonly #world: World;
  readonly #drains = new Map<NodeId, Drain>();
  readonly #downSinceMillis = new Map<Holder, number>();

  constructor(world: World) {
    this.#world = world;
  }

  onStarted(holder: Holder): void {
    this.#downSinceMillis.delete(holder);
  }

  onBlob({ id, holders }: BlobRecord): void {
    for (const drain of this.#drains.values()) {
      for (const holder of holders) drain.holders.get(id)?.add(holder);
    }
  }

  /** After each batch of entries. O(nodes), and O(blobs) when a drain begins or ends */
  onApplied(view: ClusterView): void {
    const { nowMillis, isDown } = this.#world;
    for (const { id, drain } of view.nodes.values()) {
      if (isDown(id) && !this.#downSinceMillis.has(id)) this.#downSinceMillis.set(id, nowMillis());
      if (drain === null) this.#drains.delete(id);
      else if (this.#drains.get(id)?.startedAt !== drain.startedAt) {
        this.#drains.set(id, this.#begin(view, id, drain.startedAt));
      }
    }
    for (const [nodeId, drain] of this.#drains) {
      if (!drain.isSettled) this.#review(view, nodeId, drain);
    }
  }

  #begin(view: ClusterView, nodeId: NodeId, startedAt: number): Drain {
    const held = [...view.records(BLOB).values()].filter(({ holders }) => holders.includes(nodeId));
    const holders = new Map(held.map((blob) => [blob.id, new Set(blob.holders)]));
    // The leader's clock may be ahead.
    const sinceMillis = Math.min(startedAt - EPOCH_MILLIS, this.#world.nowMillis());
    return { startedAt, sinceMillis, holders, isSettled: false };
  }

  #review(view: ClusterView, nodeId: NodeId, drain: Drain): void {
    const node = view.nodes.get(nodeId);
    const evacuation = view.records(EVACUATION).get(nodeId);
    const isFinished = evacuation?.drainStartedAt === drain.startedAt;
    drain.isSettled = node?.liveness !== "alive" || isFinished;
    if (!drain.isSettled || node?.liveness === "lost") return;
    if (isFinished && evacuation.remaining !== "") return;
    const { disks, coverage } = this.#world;
    const hasRun = (holder: Holder): boolean =>
      (this.#downSinceMillis.get(holder) ?? Infinity) >= drain.sinceMillis - IN_FLIGHT_MILLIS;
    const isOther = (holder: Holder): boolean =>
      holder === OBJECT_STORE || (holder !== nodeId && hasRun(holder));
    if (drain.holders.size > 0) coverage.drainsChecked += 1;
    for (const [id, holders] of drain.holders) {
      const isHeld = view.records(BLOB).get(id)?.holders.includes(nodeId) === true;
      if (!isHeld || disks.get(nodeId)?.intact(id) === undefined) continue;
      must(holders.values().some(isOther), "drains keep data", () => {
        return `${nodeId} is drained, but ${id} is only on ${[...holders]}`;
      });
    }
  }
}
