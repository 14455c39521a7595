import { BlobsService } from "../../../proto/gen/nl/v1/blobs.ts";
import { ok } from "../../lib/result.ts";
import { OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import type { NodeId } from "../../model/ids.ts";
import { isSelf, readWire, rejectOther } from "../nodes/worker.ts";
import { CHUNK_BYTES, type Operation, read, write } from "../operations/declare.ts";
import { andPersonal, OWN_NODE, SERVERS_OR_OWN_NODE } from "../operations/grants.ts";
import type { Handler } from "../operations/handler.ts";
import { ordersToWire, reportFromWire } from "./blob-wire.ts";
import { getInputs } from "./get-inputs.ts";
import { READ_BLOBS, readBlobs } from "./read-blobs.ts";

/** Runs on the leader. A node reports only for itself; a server also for the object store. */
const syncBlobs: Handler<"syncBlobs"> = async ({ duties, replica }, caller, request) => {
  const { nodeId, changes } = request;
  const isServer = replica.view.nodes.get(nodeId as NodeId)?.roles.includes("server") ?? false;
  const isOwn = changes?.holder === nodeId || (changes?.holder === OBJECT_STORE && isServer);
  if (!isSelf(caller, nodeId) || !isOwn) return rejectOther(caller);
  const report = readWire(() => reportFromWire(request));
  if (!report.ok) return report;
  return new Promise((resolve) =>
    duties.syncBlobs(report.value, (orders) =>
      resolve(orders.ok ? ok(ordersToWire(orders.value)) : orders),
    ),
  );
};

export const BLOB_OPERATIONS: readonly Operation[] = [
  write(BlobsService.syncBlobs, syncBlobs, {
    roles: andPersonal(OWN_NODE),
    limitBytes: CHUNK_BYTES,
  }),
  read(BlobsService.getInputs, getInputs, { roles: andPersonal(SERVERS_OR_OWN_NODE) }),
  read(READ_BLOBS, readBlobs, { roles: andPersonal(SERVERS_OR_OWN_NODE) }),
];
