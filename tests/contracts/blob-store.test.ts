import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NodeBlobStore } from "../../engine/blobs/node-blob-store.ts";
import { err, ok } from "../../engine/lib/result.ts";
import type { Holder } from "../../engine/model/blobs/blob-id.ts";
import { nlError } from "../../engine/model/error-code.ts";
import type { NodeId } from "../../engine/model/ids.ts";
import { blobPath } from "../../engine/model/node/host-directories.ts";
import { NULL_TASK_HOST } from "../../engine/node/null-task-host.ts";
import type { BlobLink } from "../../engine/platform/blob-store.ts";
import type { BlobFiles } from "../../engine/storage/job-data/blob-files.ts";
import { openBlobFiles } from "../../engine/storage/testing/open-blob-files.ts";
import { BlobDisk, packOf } from "../sim/store/blob-disk.ts";
import { SimBlobStore } from "../sim/store/sim-blob-store.ts";
import { SimProcess } from "../sim/world/sim-process.ts";
import { SimRandom } from "../sim/world/sim-random.ts";
import { VirtualTime } from "../sim/world/virtual-time.ts";
import { describeBlobStore, OWN, PEER } from "./blob-store.ts";

const LIMIT_BYTES = 2 ** 30;

const ignore = (): void => {};

describeBlobStore("files", () => {
  const root = mkdtempSync(join(tmpdir(), "nl-blob-store-"));
  const open = (nodeId: NodeId): BlobFiles =>
    openBlobFiles(join(root, nodeId), { limitBytes: () => LIMIT_BYTES });
  const [own, peer] = [open(OWN), open(PEER)];
  const link: BlobLink = {
    read: async ({ nodeId }, { ranges }) =>
      nodeId === PEER
        ? ok(await Promise.all(ranges.map((range) => peer.read(range))))
        : err(nlError("unreachable", `node ${nodeId} is unreachable`)),
  };
  return {
    store: new NodeBlobStore({
      nodeId: OWN,
      bytes: own,
      link,
      tasks: NULL_TASK_HOST,
      discard: (id) => own.discard(id),
      onBadCopy: ignore,
    }),
    put: (nodeId, text) => (nodeId === OWN ? own : peer).write(new Blob([text]).stream(), "pack"),
    damage: (nodeId, { id, sizeBytes }) =>
      writeFileSync(blobPath(join(root, nodeId), id), Buffer.alloc(sizeBytes)),
    complete: (start) => new Promise(start),
    dispose: () => rmSync(root, { recursive: true, force: true }),
  };
});

describeBlobStore("simulated, without faults", () => {
  const time = new VirtualTime();
  const [own, peer] = [new BlobDisk(OWN, LIMIT_BYTES), new BlobDisk(PEER, LIMIT_BYTES)];
  const diskOn = (nodeId: Holder): BlobDisk => (nodeId === OWN ? own : peer);
  return {
    store: new SimBlobStore({
      disk: own,
      process: new SimProcess({ time, afterTurn: ignore, onSelfKill: ignore }),
      random: Object.assign(new SimRandom(1, "store"), { chance: () => false }),
      taskOf: () => undefined,
      visit: (source, read) => source === PEER && time.soon(() => read(peer)()),
      onRemove: ignore,
      onBadCopy: ignore,
    }),
    async put(nodeId, text) {
      const blob = { id: packOf(text), sizeBytes: text.length };
      diskOn(nodeId).write(blob);
      return blob;
    },
    damage: (nodeId, { id }) => diskOn(nodeId).damage(id),
    complete: (start) =>
      new Promise((resolve) => {
        start(resolve);
        time.runUntil(time.now + 1_000);
      }),
    dispose: ignore,
  };
});
