import type { NodeId } from "../../../engine/model/ids.ts";
import type { DriverStatus } from "../../../engine/platform/task-host.ts";
import type { FlagValue } from "../../cli/args.ts";
import type { AddingUser, DefaultAccount } from "./default-account.ts";

/** The messages between `nl cluster add` and a host: one line of JSON each, in strict turns. */

/** Marks a host's messages, because its login scripts may print other text. */
export const MESSAGE_PREFIX = "nl-message ";

/** The version of these messages, by which the CLI of 1.6.0 chooses its requests. */
export const ROLLING_PROTOCOL = 3;

/** The host gives up on a session that is silent for five minutes, and a drain can take longer. */
export const KEEPALIVE_MILLIS = 60_000;

/** Flags of `nl agent` by name. Their paths and accounts are those of the host. */
export type NodeFlags = Readonly<Record<string, FlagValue>>;

export type Requests = {
  readonly inspect: {
    readonly flags: NodeFlags;
    readonly servers?: Requests["start"]["servers"];
    /** A new node will copy settings, which its flags may require. */
    readonly isServer?: boolean;
  };
  /** Like `inspect`, for a node that is to be uninstalled. */
  readonly find: { readonly flags: NodeFlags };
  /** Keeps the session alive. It has no reply. */
  readonly wait: object;
  /** Removes the service of the node that `find` found, which has left the cluster. */
  readonly uninstall: object;
  /** Replaces a node that `inspect` found, which the cluster has removed. */
  readonly join: {
    readonly token: string;
    readonly addresses: readonly string[];
    readonly isServer: boolean;
    /** The gRPC addresses of the servers, of which the host must reach one. */
    readonly rpcAddresses?: readonly string[];
    readonly caller?: AddingUser;
  };
  /** Copies the settings of the server at this gRPC address. Null if the node is that server. */
  readonly inherit: {
    readonly address: string | null;
    /** The source has the values that the user wants, so they replace a flag that is removed. */
    readonly isFromUp?: boolean;
  };
  /** A worker node needs the list of servers if all of them have moved. */
  readonly start: {
    readonly servers: readonly { readonly nodeId: NodeId; readonly address: string }[];
  };
  /** Fails if the binary cannot run a job. The node keeps running. */
  readonly test: object;
  /** Like `start`, but the host restores the node if the session ends before `keep`. */
  readonly replace: Requests["start"];
  readonly keep: object;
  readonly restore: object;
  /** With `isCheck`, only fails if the machine cannot reboot, or would not start its node. */
  readonly reboot: { readonly isCheck: boolean };
  /** Requests the state of the started node's drivers. */
  readonly diagnose: object;
  /** Deletes the node that `join` created. The cluster has removed it. */
  readonly undo: object;
};

export type Replies = {
  /** From the shell. */
  readonly host: {
    /** As `uname -sm` prints it. */
    readonly system: string;
    /** The paths of the host's dynamic loaders, separated by spaces. */
    readonly loaders: string;
    /** SSH_CONNECTION. */
    readonly connection: string;
    /** Of the installed binary; empty if there is none. */
    readonly sha256: string;
    /** In base64, one to a line: the directories of the machine's running task hosts. */
    readonly taskHosts: string;
  };
  /** From the shell: the binary is complete. */
  readonly copied: object;
  /** The binary runs. */
  readonly ready: {
    readonly protocol: number;
    readonly bootId?: string;
    readonly featureLevel?: number;
    /** The CLI of 1.6.0 sends `inherit` only if this is set. */
    readonly canInherit?: boolean;
  };
  /** Has the names of settings, and never their values. */
  readonly inherited: {
    readonly copied: readonly string[];
    readonly warnings: readonly string[];
    readonly isChanged: boolean;
  };
  readonly kept: object;
  readonly done: object;
  readonly inspected: {
    readonly node: FoundNode | null;
    readonly directory: string;
    /** What the given flags do to the saved ones, as sentences. */
    readonly replaced?: readonly string[];
    /** The agent runs this binary with these flags. */
    readonly isCurrent?: boolean;
  };
  readonly diagnosed: { readonly drivers: readonly DriverStatus[] };
  /** `keptProgram` is the path of the binary, or empty if it was deleted. */
  readonly uninstalled: { readonly keptProgram: string };
  /** Precedes the join request, so that a member can be found even if `joined` is lost. */
  readonly joining: { readonly rpcAddress: string };
  readonly joined: DefaultAccount & { readonly nodeId: string };
  readonly started: { readonly isChanged: boolean; readonly how: string; readonly warning: string };
};

export type FoundNode = {
  readonly clusterId: string;
  readonly nodeId: string;
  /** The nl of 1.6.0 does not report it. */
  readonly storeId?: string;
  /** `nl cluster add` installed it, so its settings are known. */
  readonly isManaged: boolean;
  /** Otherwise: whether it can be adopted. The settings of a stopped node are unknown. */
  readonly adoption?: "running" | "stopped" | HostObstacle;
  /** The boot label that the node would have on this host. Absent while its agent runs here. */
  readonly bootLabel?: string;
};

/** `problem` continues the sentence "DIR contains node ID, ". */
export type HostObstacle = { readonly problem: string; readonly hint: string };
