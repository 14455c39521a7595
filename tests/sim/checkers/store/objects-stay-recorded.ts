import { type BlobId, OBJECT_STORE } from "../../../../engine/model/blobs/blob-id.ts";
import type { NodeId } from "../../../../engine/model/ids.ts";
import {
  dataDirectory,
  objectName,
  parentUrl,
} from "../../../../engine/model/node/object-store-settings.ts";
import { BLOB, type BlobRecord } from "../../../../engine/state/blobs/blob.ts";
import { objectStoreOf, readableLocations } from "../../../../engine/state/blobs/object-store.ts";
import type { ClusterView } from "../../../../engine/state/cluster-state.ts";
import { must } from "../../checker.ts";

type World = {
  /** Whether any service has this object. */
  readonly exists: (url: string) => boolean;
  /** Whether a fault has deleted it, which the cluster may not know yet. */
  readonly isLost: (url: string) => boolean;
  /** Whether this server last started with `store: off`. */
  readonly isOff: (nodeId: NodeId) => boolean;
  readonly nowMillis: () => number;
};

const NAME = "objects stay recorded";
/** The leader may have decided this long before its entry is applied. */
const DECISION_MILLIS = 3_000;

/**
 * No setting but `off` on every server makes the cluster forget or delete an object that is the
 * last copy of a blob. What the services really have is compared with the state.
 */
export class ObjectsStayRecorded {
  readonly #world: World;
  #locations: readonly string[] = [];
  #recorded: ReadonlySet<BlobId> = new Set();
  readonly #onNodeAtMillis = new Map<BlobId, number>();
  /** A server that joins while the leader decides is like one that joins just afterwards. */
  readonly #countsFromMillis = new Map<NodeId, number>();

  constructor(world: World) {
    this.#world = world;
  }

  /** After each batch of entries. O(blobs) */
  onApplied(view: ClusterView): void {
    const blobs = [...view.records(BLOB).values()];
    const locations = readableLocations(view);
    const countsFrom = this.#locations.length === 0 ? 0 : this.#world.nowMillis() + DECISION_MILLIS;
    for (const id of view.nodes.keys()) this.#countsFromMillis.getOrInsert(id, countsFrom);
    if (objectStoreOf(view) === undefined) this.#mustBeOff(view);
    else for (const blob of blobs) this.#check(blob, locations);
    this.#locations = locations;
    this.#recorded = new Set(blobs.filter(isInBucket).map(({ id }) => id));
    for (const { id, holders } of blobs) {
      if (holders.some((holder) => holder !== OBJECT_STORE && view.nodes.has(holder))) {
        this.#onNodeAtMillis.set(id, this.#world.nowMillis());
      }
    }
  }

  onRemoved(url: string): void {
    const id = objectName(url) as BlobId;
    const isCounted = this.#recorded.has(id) && this.#locations[0] === parentUrl(parentUrl(url));
    must(!isCounted, NAME, () => `${url} is deleted, and is recorded`);
  }

  #mustBeOff(view: ClusterView): void {
    const servers = [...view.nodes.values()].filter(({ roles }) => roles.includes("server"));
    const counts = (id: NodeId) => (this.#countsFromMillis.get(id) ?? 0) <= this.#world.nowMillis();
    const other = servers.find(({ id }) => counts(id) && !this.#world.isOff(id));
    must(this.#locations.length === 0 || other === undefined, NAME, () => {
      return `object storage is turned off, but not on ${other?.id}`;
    });
  }

  #check(blob: BlobRecord, locations: readonly string[]): void {
    const { id } = blob;
    const { exists, isLost } = this.#world;
    const urlsIn = (all: readonly string[]) => all.map((one) => `${dataDirectory(one)}/${id}`);
    if (!this.#recorded.has(id) || !urlsIn(this.#locations).some(exists)) return;
    if (isInBucket(blob)) {
      const isKept = urlsIn(locations).some((url) => exists(url) || isLost(url));
      must(isKept, NAME, () => `${id} is in none of ${locations}`);
      return;
    }
    const sinceMillis = this.#world.nowMillis() - (this.#onNodeAtMillis.get(id) ?? -Infinity);
    const isOnNode = blob.holders.length > 0 || sinceMillis < DECISION_MILLIS;
    must(isOnNode, NAME, () => `the object of ${id} is forgotten, and is the last copy`);
  }
}

const isInBucket = ({ holders }: BlobRecord): boolean => holders.includes(OBJECT_STORE);
