import { createBlobControl } from "../../api/blobs/blob-control.ts";
import { callOwnApi } from "../../api/nodes/control-link.ts";
import type { Api } from "../../api/pipeline/api.ts";
import type { LocalData } from "../../blobs/local-data.ts";
import { withObjectStore } from "../../blobs/object-store/read-objects.ts";
import { ok } from "../../lib/result.ts";
import type { NodeId } from "../../model/ids.ts";
import type { NodeConfig } from "../../model/node/node-config.ts";
import type { BlobLink, BlobRange } from "../../platform/blob-store.ts";
import { BLOB } from "../../state/blobs/blob.ts";
import { objectStoreOf } from "../../state/blobs/object-store.ts";
import type { Fact } from "../../state/fact.ts";
import { STORE_LEVEL } from "../../state/feature-level.ts";
import { S3Storage } from "../../storage/object-store/s3-storage.ts";
import { ObjectStoreTerm, type TermOptions } from "./object-store-term.ts";

type Options = Omit<TermOptions, "nodeId" | "api" | "control" | "store"> & {
  readonly identity: { readonly nodeId: NodeId };
  readonly config: Pick<NodeConfig, "objectStore">;
};

/** Object storage on a server: every server reads it, and the leader writes it. */
export class NodeObjectStore {
  /** Reads from other nodes and from object storage. */
  readonly link: BlobLink;
  readonly #options: Options;
  readonly #store: TermOptions["store"];
  #term: ObjectStoreTerm | null = null;
  #isStopped = false;

  constructor(options: Options) {
    const settings = options.config.objectStore;
    const store =
      settings === null || settings === "off"
        ? settings
        : { ...settings, storage: new S3Storage(settings, process.env) };
    this.#options = options;
    this.#store = store;
    this.link = withObjectStore(options.link, {
      storage: store === null || store === "off" ? null : store.storage,
      locations: () => {
        const { location = "", formerLocations = [] } = objectStoreOf(options.replica.view) ?? {};
        return [location, ...formerLocations].filter((one) => one !== "");
      },
      onError: () => this.#term?.noteError(),
    });
  }

  start(api: Api, data: LocalData): void {
    const { replica, identity, clock } = this.#options;
    const { nodeId } = identity;
    const control = createBlobControl(nodeId, callOwnApi({ api, nodeId, clock }));
    const link = withOwnBlobs(data);
    let ledTerm = 0;
    const review = (): void => {
      const { role, ready, raft } = replica.status();
      const leads = role === "leader" && ready && replica.view.featureLevel >= STORE_LEVEL;
      const term = leads && !this.#isStopped ? raft.term : 0;
      if (term === ledTerm) return;
      ledTerm = term;
      this.#term?.stop();
      const options = { ...this.#options, nodeId, api, control, link, store: this.#store };
      this.#term = term === 0 ? null : new ObjectStoreTerm(options);
      this.#term?.start();
    };
    const reviewSoon = (): void => queueMicrotask(review);
    const onFacts = (facts: readonly Fact[]): void => {
      if (facts.some(({ kind }) => kind === "feature-level-raised")) reviewSoon();
      if (facts.some(concernsBlobs)) this.#term?.syncSoon();
    };
    replica.listen({ onFacts, onRole: reviewSoon, onLeading: reviewSoon });
    review();
  }

  stop(): void {
    this.#isStopped = true;
    this.#term?.stop();
  }

  warnings(): readonly string[] {
    const { featureLevel } = this.#options.replica.view;
    if (this.#store === null || this.#store === "off" || featureLevel >= STORE_LEVEL) return [];
    return [`object storage needs feature level ${STORE_LEVEL}; the cluster is at ${featureLevel}`];
  }
}

const concernsBlobs = (fact: Fact): boolean =>
  fact.kind === "node-changed" || (fact.kind === "record-changed" && fact.recordKind === BLOB.name);

function withOwnBlobs({ nodeId, bytes, link, onMissing }: LocalData): BlobLink {
  const readOwn = async (range: BlobRange) => {
    const slice = await bytes.read(range).catch(() => null);
    if (slice === null) onMissing(range.id);
    return slice;
  };
  return {
    read: async (source, request) =>
      source.nodeId === nodeId
        ? ok(await Promise.all(request.ranges.map(readOwn)))
        : link.read(source, request),
  };
}
