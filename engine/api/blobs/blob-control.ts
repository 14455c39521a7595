import { BlobsService } from "../../../proto/gen/nl/v1/blobs.ts";
import type { NodeId } from "../../model/ids.ts";
import type { BlobControl } from "../../platform/blob-store.ts";
import { answer, type CallServer } from "../nodes/control-link.ts";
import { manifestFromWire, ordersFromWire, reportToWire } from "./blob-wire.ts";

/** How the store of a node reaches the servers. */
export function createBlobControl(
  nodeId: NodeId,
  call: CallServer,
  instance?: string,
): BlobControl {
  const { syncBlobs, getInputs } = BlobsService;
  return {
    sync: (report, done) => {
      const request = syncBlobs.requestSerialize(reportToWire(nodeId, { ...report, instance }));
      answer(call(syncBlobs.path, request), done, (bytes) =>
        ordersFromWire(syncBlobs.responseDeserialize(bytes)),
      );
    },
    getInputs: (attemptId, done) => {
      answer(call(getInputs.path, getInputs.requestSerialize({ attemptId })), done, (bytes) =>
        manifestFromWire(getInputs.responseDeserialize(bytes)),
      );
    },
  };
}
