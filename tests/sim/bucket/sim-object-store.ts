import { drainMicrotasks } from "bun:jsc";
import { withObjectStore } from "../../../engine/blobs/object-store/read-objects.ts";
import { BLOB_DEFAULTS } from "../../../engine/blobs/settings.ts";
import { err, ok } from "../../../engine/lib/result.ts";
import {
  type BlobId,
  blobHash,
  isBlobId,
  OBJECT_STORE,
} from "../../../engine/model/blobs/blob-id.ts";
import { nlError } from "../../../engine/model/error-code.ts";
import type { NodeId } from "../../../engine/model/ids.ts";
import {
  backupDirectory,
  backupName,
  dataDirectory,
  isBackupName,
  objectName,
  parentUrl,
} from "../../../engine/model/node/object-store-settings.ts";
import { ObjectStoreDuties } from "../../../engine/node/object-store/object-store-duties.ts";
import type { BackupOrder } from "../../../engine/node/object-store/object-store-term.ts";
import { STORE_TIMES, type StoreContext } from "../../../engine/node/object-store/store-context.ts";
import type { BlobControl, BlobLink } from "../../../engine/platform/blob-store.ts";
import type { Timers } from "../../../engine/platform/timers.ts";
import type { Replica } from "../../../engine/replica/replica.ts";
import { BLOB, type BlobRecord } from "../../../engine/state/blobs/blob.ts";
import {
  type ObjectStoreState,
  objectStoreOf,
  readableLocations,
} from "../../../engine/state/blobs/object-store.ts";
import { publishedSettings } from "../../../engine/state/blobs/store-settings.ts";
import type { ClusterView } from "../../../engine/state/cluster-state.ts";
import { must } from "../checker.ts";
import type { Disks } from "../checkers/store/copies-survive.ts";
import { ObjectsStayRecorded } from "../checkers/store/objects-stay-recorded.ts";
import type { SimCluster } from "../cluster.ts";
import type { SimNode, SimNodeOptions } from "../node/sim-node.ts";
import { tenth } from "../node/tenth.ts";
import { BlobDisk, type SimBlob } from "../store/blob-disk.ts";
import type { SimBlobStoreOptions } from "../store/sim-blob-store.ts";
import type { SimRandom } from "../world/sim-random.ts";
import { BACKUP_KEEP, BucketFaults, type SimSettings } from "./bucket-faults.ts";
import { SimObjectService, zeroSlice } from "./sim-object-service.ts";

type Agent = Pick<SimNodeOptions, "nodeId" | "clock" | "timers" | "random" | "logger">;
type Ports = Pick<BlobControl, "sync"> & Pick<SimBlobStoreOptions, "visit">;

/** Starts a server's duties for object storage. */
export type StartBucket = (agent: Agent, replica: Replica) => ObjectStoreDuties | undefined;

const BACKUP_EVERY_MILLIS = 400;
const READ_TIMEOUT_MILLIS = 500;
/** Short enough that lost objects are noticed in the calm phase. */
const AUDIT_MILLIS = 4_000;
const STORE_SOURCE = { nodeId: OBJECT_STORE, address: "" } as const;

/** Object storage for the whole cluster: the services, the servers' duties, and the checks. */
export class SimObjectStore {
  /** Every blob that was ever written to a service. */
  readonly written = new BlobDisk(OBJECT_STORE as NodeId, Number.POSITIVE_INFINITY);
  readonly faults: BucketFaults;
  readonly #cluster: SimCluster<SimNode>;
  readonly #random: SimRandom;
  readonly #services: Readonly<Record<SimSettings["service"], SimObjectService>>;
  readonly #checker: ObjectsStayRecorded;
  readonly #sent = new Map<BlobId, SimBlob>();
  readonly #readers = new Map<NodeId, { readonly link: BlobLink; readonly timers: Timers }>();
  #state: ObjectStoreState | undefined;
  #keptBackups = 0;

  constructor(cluster: SimCluster<SimNode>, random: SimRandom) {
    this.#cluster = cluster;
    this.#random = random;
    const [main, other, denied] = [this.#service(), this.#service(), this.#service()];
    denied.isDenied = () => true;
    this.#services = { main, other, denied };
    this.faults = new BucketFaults({ cluster, service: main, random });
    this.#checker = new ObjectsStayRecorded({
      exists: (url) => main.objects.has(url) || other.objects.has(url),
      isLost: (url) => main.lost.has(url),
      isOff: (nodeId) => this.faults.isOff(nodeId),
      nowMillis: () => cluster.time.now,
    });
  }

  /** Wired as in `engine/node/object-store/node-object-store.ts`. */
  startServer(agent: Agent, replica: Replica, { sync, visit }: Ports): ObjectStoreDuties {
    const timers = settlingPromises(agent.timers);
    const store = this.#configure(this.faults.takeSettings(agent.nodeId), timers);
    const context = { ...agent, timers, replica, store, times: tenth(STORE_TIMES) };
    const duties = new ObjectStoreDuties({ ...context, isDiskLow: () => false });
    const link = withObjectStore(this.#nodeLink(timers, visit), {
      storage: store === null || store === "off" ? null : store.storage,
      locations: () => readableLocations(replica.view),
      onError: () => duties.noteError(),
    });
    this.#readers.set(agent.nodeId, { link, timers });
    timers.soon(() =>
      duties.start({
        control: { sync: (report, done) => sync(report, (to) => timers.soon(() => done(to))) },
        link,
        blobSettings: { ...tenth(BLOB_DEFAULTS), auditMillis: AUDIT_MILLIS },
        createHasher: (id) => ({ update: () => {}, digest: () => blobHash(id) }),
        saveBackup: (order) => saveBackup(order, replica.view),
      }),
    );
    return duties;
  }

  /** Calls `done` with a disk that has the blobs found, unless the read fails. Workers use a server. */
  read(nodeId: NodeId, ids: readonly BlobId[], done: (found: BlobDisk) => void): void {
    const relay = () => this.#random.pick([...this.#readers.values()]);
    const { link, timers } = this.#readers.get(nodeId) ?? relay();
    const ranges = ids.map((id) => ({ id, offset: 0, length: 1 }));
    const load = async (): Promise<void> => {
      const read = await link.read(STORE_SOURCE, { ranges, attemptId: "", mayRelay: false });
      if (!read.ok) return;
      const found = new BlobDisk(this.written.nodeId, this.written.limitBytes);
      const blobs = ids.flatMap((id, at) => (read.value[at] && this.written.intact(id)) ?? []);
      for (const blob of blobs) found.write(blob);
      this.#cluster.observer.coverage.readObjects += blobs.length;
      timers.soon(() => done(found));
    };
    timers.soon(() => void load());
  }

  onApplied(view: ClusterView): void {
    const { coverage } = this.#cluster.observer;
    const [before, state] = [this.#state, objectStoreOf(view)];
    if (state !== before)
      this.#cluster.observer.traceLine(() => `bucket: ${JSON.stringify(state)}`);
    this.#checker.onApplied(view);
    this.#state = state;
    const keeps = publishedSettings(view).map(({ backupKeep }) => backupKeep);
    // A backup in progress may have read the labels earlier, so only a majority counts.
    const isAgreed = keeps.filter((keep) => keep === BACKUP_KEEP).length >= 2;
    this.#keptBackups = isAgreed ? BACKUP_KEEP : 1;
    if (!before?.location) return;
    if (state === undefined) coverage.bucketsTurnedOff += 1;
    else if (state.location !== before.location) coverage.bucketMoves += 1;
    else if (state.missingCount > before.missingCount) coverage.missingReported += 1;
  }

  /** Empty when copies and backups work, and the state knows which objects exist. */
  unmetCondition(view: ClusterView, disks: Disks): string {
    const state = objectStoreOf(view);
    const { store, hasMistake } = this.faults;
    if (store === "off") return state === undefined ? "" : "object storage is not turned off";
    if (state === undefined || state.error !== "") return `object storage fails: ${state?.error}`;
    const { location, backupError, missingCount } = state;
    if (!hasMistake && parentUrl(location) !== store) return `${location} is still in use`;
    if (backupError !== "" || state.backupAt === 0) return `there is no backup: ${backupError}`;
    const { main } = this.#services;
    const has = (one: string, { id }: BlobRecord): boolean =>
      !main.isDenied(one) && main.objects.has(`${dataDirectory(one)}/${id}`);
    const isReadable = (blob: BlobRecord): boolean =>
      readableLocations(view).some((one) => has(one, blob)) ||
      view.nodes.keys().some((id) => blob.holders.includes(id) && disks.get(id)?.intact(blob.id));
    const blobs = [...view.records(BLOB).values()].filter(({ sizeBytes }) => sizeBytes > 0);
    const isRecorded = ({ holders }: BlobRecord): boolean => holders.includes(OBJECT_STORE);
    const uncopied = blobs.find(
      (one) => isReadable(one) && !(isRecorded(one) && has(location, one)),
    );
    if (uncopied !== undefined) return `${uncopied.id} is not copied to ${location}`;
    const { length } = blobs.filter((blob) => isRecorded(blob) && !has(location, blob));
    return length === missingCount ? "" : `${length} objects are missing, not ${missingCount}`;
  }

  #service(): SimObjectService {
    const { coverage } = this.#cluster.observer;
    const onWrite = (url: string): void => {
      const blob = this.#sent.get(objectName(url) as BlobId);
      if (blob === undefined) return;
      coverage.storedObjects += 1;
      this.written.write(blob);
    };
    const onRemove = (url: string): void => {
      if (isBlobId(objectName(url))) {
        coverage.deletedObjects += 1;
        this.#checker.onRemoved(url);
      } else if (isBackupName(objectName(url))) {
        const { length } = service.urlsIn(parentUrl(url));
        must(length >= this.#keptBackups, "backups stay", () => `only ${length} are left`);
      }
    };
    const service = new SimObjectService({ random: this.#random, onWrite, onRemove });
    return service;
  }

  #configure(settings: SimSettings, timers: Timers): StoreContext["store"] {
    const { store: url, service, hasRecipient, backupKeep: keep } = settings;
    if (url === "" || url === "off") return url || null;
    const recipients = hasRecipient ? ["age1"] : [];
    const backups = { recipients, everyMillis: BACKUP_EVERY_MILLIS, keep };
    const storage = this.#services[service].connect(timers);
    return { url, endpoint: service, region: null, credentialsFile: null, backups, storage };
  }

  /** A damaged copy counts as missing, because there is no content to hash. */
  #nodeLink(timers: Timers, visit: Ports["visit"]): BlobLink {
    return {
      read: ({ nodeId }, { ranges }) =>
        new Promise((resolve) => {
          const silence = err(nlError("unreachable", `${nodeId} is not responding`, ""));
          timers.after(READ_TIMEOUT_MILLIS, () => resolve(silence));
          const read = (disk: BlobDisk) => {
            const slices = ranges.map((range) => {
              const blob = disk.intact(range.id);
              if (blob !== undefined) this.#sent.set(blob.id, blob);
              return blob === undefined ? null : zeroSlice(blob.sizeBytes, range);
            });
            return () => timers.soon(() => resolve(ok(slices)));
          };
          timers.soon(() => visit(nodeId, read, []));
        }),
    };
  }
}

/**
 * The code for object storage awaits its ports. Every port resumes it through these timers, so its
 * promises settle in the same turn, in an order that depends only on the seed.
 */
function settlingPromises(timers: Timers): Timers {
  const settling = (callback: () => void) => (): void => {
    callback();
    drainMicrotasks();
  };
  return {
    after: (millis, callback) => timers.after(millis, settling(callback)),
    soon: (callback) => timers.soon(settling(callback)),
  };
}

async function saveBackup(
  { store, location, now }: BackupOrder,
  view: ClusterView,
): Promise<string> {
  const name = backupName(view.appliedIndex, new Date(now).toISOString());
  const chunks = async function* () {
    yield new Uint8Array(1);
  };
  await store.storage.write(`${backupDirectory(location)}/${name}`, chunks(), 1);
  return "";
}
