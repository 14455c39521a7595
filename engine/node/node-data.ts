import { join } from "node:path";
import { createBlobControl } from "../api/blobs/blob-control.ts";
import type { CallServer } from "../api/nodes/control-link.ts";
import { BlobKeeper } from "../blobs/blob-keeper.ts";
import { HostWithJobData } from "../blobs/host-with-job-data.ts";
import { InputStager } from "../blobs/input-stager.ts";
import { LegacyCopies } from "../blobs/legacy/legacy-copies.ts";
import type { LocalData } from "../blobs/local-data.ts";
import { NodeBlobStore } from "../blobs/node-blob-store.ts";
import { BLOB_DEFAULTS } from "../blobs/settings.ts";
import { addCount } from "../lib/collections/add-count.ts";
import { type BlobId, blobHash, type Holder, uploadBlob } from "../model/blobs/blob-id.ts";
import type { BlobSource } from "../model/blobs/manifest.ts";
import { defaultSizeLimit } from "../model/blobs/store-limits.ts";
import type { AttemptId } from "../model/ids.ts";
import { COPIES_DIRECTORY, UPLOADS_DIRECTORY } from "../model/node/host-directories.ts";
import type { ArtifactReader } from "../platform/artifact-reader.ts";
import type { BlobLink } from "../platform/blob-store.ts";
import type { Clock } from "../platform/clock.ts";
import type { OutputReader } from "../platform/output-reader.ts";
import type { TaskHost } from "../platform/task-host.ts";
import type { Timers } from "../platform/timers.ts";
import { BlobFiles } from "../storage/job-data/blob-files.ts";
import { ScrubFile } from "../storage/job-data/scrub-file.ts";
import { UploadFiles } from "../storage/job-data/upload-files.ts";
import { packKeyOf, personalOwner } from "./known-servers.ts";
import type { NodeParts } from "./server.ts";

/** A worker node has no replica that could tell it when to ask for orders. */
const WORKER_POLL_MILLIS = 2_000;
/** Its orders only free its owner's disk, and a machine can have many such workers. */
const PERSONAL_POLL_MILLIS = 10_000;

type Options = Pick<NodeParts, "identity" | "directory" | "config" | "disk" | "logger"> & {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly tasks: ArtifactReader & OutputReader;
  readonly link: BlobLink;
  readonly call: CallServer;
  /** Absent on a server. */
  readonly instance?: string | undefined;
  /** Null on a server. */
  readonly servers: (() => readonly BlobSource[]) | null;
  /** The hashes of the uploads that must not be evicted. */
  readonly neededUploads: () => ReadonlySet<string>;
};

export type NodeData = {
  readonly data: LocalData;
  readonly uploads: UploadFiles;
  readonly keeper: BlobKeeper;
  /** The limit in force, if it is known. */
  readonly storeLimitBytes: () => number | null;
  /** Reads from the task host, and keeps the task there until the reader is done. */
  readonly outputReader: OutputReader;
  readonly withJobData: (host: TaskHost) => TaskHost;
  readonly stop: () => void;
};

/** Wires the data store of a server or a worker node together. */
export function createNodeData(options: Options): NodeData {
  const { identity, directory, config, disk, tasks, link, call } = options;
  const { nodeId } = identity;
  const uploads = new UploadFiles(join(directory, UPLOADS_DIRECTORY), options.neededUploads, {
    limitBytes: () => config.uploadLimitBytes ?? defaultSizeLimit(config.storeLimitBytes),
    spareBytes: () => disk.spareBytes() ?? 0,
    onStored: (hash, sizeBytes) => bytes.count(uploadBlob(hash), sizeBytes),
    onEvicted: (hash) => keeper.noteEvicted(uploadBlob(hash)),
  });
  const bytes: BlobFiles = new BlobFiles({
    ...options,
    limitBytes: () => config.storeLimitBytes,
    spareBytes: () => disk.spareBytes(),
    lackingInodes: () => disk.lackingInodes(),
    onFreed: (sizeBytes) => disk.noteFreed(sizeBytes),
    minFreeBytes: () => config.minFreeBytes,
    releaseUpload: (id) => uploads.release(blobHash(id)),
  });
  const onBadCopy = (id: BlobId, holder: Holder): void => keeper.checker.suspect(id, holder);
  const access = { nodeId, bytes, link, onBadCopy };
  const store = new NodeBlobStore({
    ...options,
    ...access,
    packKey: packKeyOf(directory),
    discard: (id) => bytes.discard(id),
  });
  const servers = options.servers ?? (() => []);
  const isServer = options.servers === null;
  const pollMillis = personalOwner(directory) === null ? WORKER_POLL_MILLIS : PERSONAL_POLL_MILLIS;
  const settings = { ...BLOB_DEFAULTS, ...(isServer ? {} : { pollMillis }) };
  const shared = {
    ...options,
    store,
    control: createBlobControl(nodeId, call, options.instance),
    settings,
    servers,
  };
  const keeper: BlobKeeper = new BlobKeeper({
    ...shared,
    holder: nodeId,
    takesCopies: isServer,
    relays: servers,
    scrubLog: new ScrubFile(directory),
    isDiskLow: () => disk.shortage() !== null,
    space: () => bytes.space(),
  });
  const stager = new InputStager({ ...shared, keeper });
  const legacyCopies = new LegacyCopies(join(directory, COPIES_DIRECTORY));
  const { outputReader, isRead } = countReaders(tasks);
  return {
    data: { ...access, keeper, stager, legacyCopies, recentOutputs: store.recentOutputs },
    uploads,
    keeper,
    storeLimitBytes: () => bytes.limitBytes(),
    outputReader,
    withJobData: (host) =>
      new HostWithJobData(host, {
        ...shared,
        keeper,
        isRead,
        onRemoved: (id) => store.recentOutputs.delete(id),
      }),
    stop: () => {
      keeper.stop();
      bytes.stop();
    },
  };
}

function countReaders(tasks: OutputReader) {
  const readers = new Map<AttemptId, number>();
  const outputReader: OutputReader = {
    async *read(request) {
      const { attemptId } = request;
      addCount(readers, attemptId, 1);
      try {
        yield* tasks.read(request);
      } finally {
        addCount(readers, attemptId, -1);
      }
    },
  };
  return { outputReader, isRead: (attemptId: AttemptId): boolean => readers.has(attemptId) };
}
