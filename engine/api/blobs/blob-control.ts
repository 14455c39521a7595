import { BlobsService } from "../../../proto/gen/nl/v1/blobs.ts";
import type { NodeId } from "../../model/ids.ts";
import type { BlobControl } from "../../platform/blob-store.ts";
import type { CallServer } from "../nodes/control-link.ts";
import { withCallbacks } from "../nodes/control-link.ts";
import { manifestFromWire, ordersFromWire, reportToWire } from "./blob-wire.ts";

/** How the store of a node reaches the servers. */
export function createBlobControl(
  nodeId: NodeId,
  call: CallServer,
  instance?: string,
): BlobControl {
  const { syncBlobs, getInputs } = BlobsService;
  const send = withCallbacks(call);
  return {
    sync: (report, done) =>
      send(syncBlobs, reportToWire(nodeId, { ...report, instance }), done, ordersFromWire),
    getInputs: (attemptId, done) => send(getInputs, { attemptId }, done, manifestFromWire),
  };
}
