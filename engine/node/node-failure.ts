import { type NlError, nlError } from "../model/error-code.ts";
import type { StorageError } from "../platform/log-store.ts";
import { addressOfEndpoint, type Endpoint } from "./node-addresses.ts";

/** Why a running node cannot continue. */
export type NodeFailure = {
  readonly reason: string;
  readonly error: StorageError | null;
  /** The cluster has removed the node, or no longer supports its version. */
  readonly isRejected?: boolean;
};

export function listenError(endpoint: Endpoint, kind: "port-in-use" | "not-listening"): NlError {
  const address = addressOfEndpoint(endpoint);
  if (kind === "port-in-use") {
    const sentence = `cannot listen on ${address}: it is in use by another process`;
    return nlError("refused", sentence, "stop that process, then start the node again");
  }
  return nlError(
    "refused",
    `cannot listen on ${address}: the address is not on this machine, or this user cannot bind ` +
      "the port",
    "choose another address with --listen HOST:PORT; if other nodes do reach it at this one " +
      "(NAT), add --bind 0.0.0.0",
  );
}
