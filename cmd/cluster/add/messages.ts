import type { NodeId } from "../../../engine/model/ids.ts";
import type { FlagValue } from "../../cli/invocation.ts";

/** The messages between `nl cluster add` and a host: one line of JSON each, in strict turns. */

/** Marks a host's messages, because its login scripts may print other text. */
export const MESSAGE_PREFIX = "nl-message ";

/** Flags of `nl agent` by name. Their paths and accounts are those of the host. */
export type NodeFlags = Readonly<Record<string, FlagValue>>;

export type Requests = {
  readonly inspect: { readonly flags: NodeFlags };
  /** Replaces a node that `inspect` found, which the cluster has removed. */
  readonly join: {
    readonly token: string;
    readonly addresses: readonly string[];
    readonly isServer: boolean;
  };
  /** A worker node needs the list of servers if all of them have moved. */
  readonly start: {
    readonly servers: readonly { readonly nodeId: NodeId; readonly address: string }[];
  };
  /** Deletes the node that `join` created. The cluster has removed it. */
  readonly undo: object;
};

export type Replies = {
  /** From the shell: `uname -sm`, SSH_CONNECTION and the SHA-256 of the installed binary. */
  readonly host: { readonly system: string; readonly connection: string; readonly sha256: string };
  /** From the shell: the binary is complete. */
  readonly copied: object;
  /** The binary runs. */
  readonly ready: object;
  readonly inspected: { readonly node: FoundNode | null; readonly directory: string };
  /** Precedes the join request, so that a member can be found even if `joined` is lost. */
  readonly joining: { readonly rpcAddress: string };
  readonly joined: { readonly nodeId: string };
  readonly started: { readonly isChanged: boolean; readonly how: string; readonly warning: string };
};

export type FoundNode = {
  readonly clusterId: string;
  readonly nodeId: string;
  /** `nl cluster add` installed it, so its settings are known. */
  readonly isManaged: boolean;
};
