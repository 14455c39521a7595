import {
  BlobsService,
  type SyncBlobsRequest,
  type SyncBlobsResponse,
} from "../../../proto/gen/nl/v1/blobs.ts";
import { ok, type Result } from "../../lib/result.ts";
import { OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import type { NlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import { isSelf, readWire, rejectOther } from "../nodes/worker.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { type Method, method } from "../pipeline/method.ts";
import { ordersToWire, reportFromWire } from "./blob-wire.ts";
import { getInputs } from "./get-inputs.ts";
import { readBlobs } from "./read-blobs.ts";

export const BLOB_METHODS: readonly Method[] = [
  method(BlobsService.syncBlobs, syncBlobs),
  method(BlobsService.getInputs, getInputs),
  method(BlobsService.readBlobs, readBlobs),
];

/** Runs on the leader. A node reports only for itself; a server also for the object store. */
async function syncBlobs(
  { duties, replica }: ApiContext,
  caller: Caller,
  request: SyncBlobsRequest,
): Promise<Result<SyncBlobsResponse, NlError>> {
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
}
