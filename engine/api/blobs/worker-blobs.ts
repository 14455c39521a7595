import type { LocalData } from "../../blobs/local-data.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import { isPersonalCaller } from "../../security/personal-binding.ts";
import type { CallServer } from "../nodes/control-link.ts";
import { readWire } from "../nodes/worker.ts";
import type { Caller } from "../pipeline/caller.ts";
import { notAnInput } from "./get-inputs.ts";
import { parseRequest, READ_BLOBS, readSlices } from "./read-blobs.ts";

export type WorkerBlobs = {
  readonly data: LocalData;
  readonly isServer: (nodeId: NodeId) => boolean;
  readonly callServer: CallServer;
};

/** `Blobs.ReadBlobs` on a worker node. It has no state, so a server authorizes other workers. */
export async function readWorkerBlobs(
  { data, isServer, callServer }: WorkerBlobs,
  { principal }: Caller,
  bytes: Buffer,
): Promise<Result<Uint8Array, NlError>> {
  const { path, requestDeserialize, requestSerialize, responseSerialize } = READ_BLOBS;
  if (principal.kind !== "node") return err(notAnInput(null));
  // Only a server can check that certificate against the node's record, so a server relays the data.
  if (isPersonalCaller(principal)) return err(notAnInput(principal.nodeId));
  const request = readWire(() => requestDeserialize(bytes));
  if (!request.ok) return request;
  const wanted = parseRequest(request.value);
  if (!wanted.ok) return wanted;
  if (!isServer(principal.nodeId)) {
    const reader = principal.nodeId;
    // Recent outputs are never inputs, and the check below covers only blobs.
    if (request.value.recentOutputs.length > 0) return err(notAnInput(reader));
    const allowed = await callServer(path, requestSerialize({ ...request.value, reader }));
    if (!allowed.ok) return allowed;
  }
  return ok(responseSerialize(await readSlices(data, wanted.value, null)));
}
