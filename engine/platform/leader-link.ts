import type { NlError } from "../model/error-code.ts";
import type { NodeId, UnixMillis } from "../model/ids.ts";
import type { Done } from "./completion.ts";

/** A call as it arrived at this node, to be answered by the leader instead. */
export type ForwardedCall = {
  /** `user/<name>:<role>` or `node/<id>`. */
  readonly principal: string;
  /** The credential that a user presented; null for a node. */
  readonly credential: {
    readonly text: string;
    readonly until: UnixMillis;
    readonly endsWith: string;
    readonly maxRole?: string | undefined;
  } | null;
  /** The IP address from which a node has called, if it is known. */
  readonly source?: string | undefined;
  /** Full method name: `/nl.v1.Jobs/SubmitJob`. */
  readonly method: string;
  readonly request: Uint8Array;
  readonly timeoutMillis: number;
  /** No other node can answer, so connecting may take the whole timeout, and fail as `overloaded`. */
  readonly isForOneNode?: boolean;
};

export type LinkedNode = { readonly nodeId: NodeId; readonly address: string };

/** One hop to the leader over the nodes' own certificates. A broken hop is `indefinite`. */
export interface LeaderLink {
  call(leader: LinkedNode, call: ForwardedCall, done: Done<Uint8Array, NlError>): void;
  /**
   * Warms up the connection to a node that is about to lead, so that calls waiting for the new
   * leader are forwarded without delay. Always completes within half a second.
   */
  greet(node: LinkedNode, done: () => void): void;
}
