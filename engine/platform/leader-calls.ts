import type { BlobOrders, BlobReport } from "../model/blobs/blob-sync.ts";
import type { NlError } from "../model/error-code.ts";
import type { Index, NodeId } from "../model/ids.ts";
import type { Impairments, Losses } from "../model/node/losses.ts";
import type { FailureReport } from "../model/node/node-status.ts";
import type { RegisterNode } from "../state/command.ts";
import type { Done } from "./completion.ts";
import type { ControlLink } from "./control-link.ts";
import type { HostBeat, HostOrders } from "./host-link.ts";
import type { TaskRequest } from "./task-host.ts";

export type Orders = Omit<HostOrders, "starts" | "servers"> & {
  readonly starts: readonly TaskRequest[];
};

/** The leader's contact with a node since it became the leader. */
export type NodeContact = {
  readonly lastHeardMillis: number;
  /** The node has been unresponsive for so long that it gets no new jobs. */
  readonly suspect: boolean;
  /** The node is low on disk space, so it gets no new jobs. */
  readonly lowOnDisk: boolean;
  readonly lowDiskCause?: string | undefined;
  /** The node is a server that does not respond to Raft. */
  readonly isPeerDown: boolean;
  readonly failures: FailureReport | undefined;
  /** A copy of the node's data directory was recently rejected. */
  readonly hasCopy?: boolean | undefined;
};

/** The IP address from which a worker registers, and those that its recorded address stands for. */
export type Origin = { readonly source: string; readonly recorded: readonly string[] };

/**
 * The leader functions that API calls use. While this node is not the leader, every call fails
 * with `no_leader` and every query is empty.
 */
export interface LeaderCalls extends ControlLink {
  register(node: RegisterNode, done: Done<Index, NlError>, origin?: Origin): void;
  /** Renews a worker node's lease, reports its finished tasks and returns orders without secrets. */
  holdTasks(beat: HostBeat, done: Done<Orders, NlError>): void;
  /** Records the changes of a holder's store, and returns what it should copy and delete. */
  syncBlobs(report: BlobReport, done: Done<BlobOrders, NlError>): void;
  /** Empty while this node does not lead. */
  contacts(): ReadonlyMap<NodeId, NodeContact>;
  /** Unlike the other queries, it also works on a follower. */
  losses(impairments: Impairments): Losses;
  /** Records whether a node is low on disk space. */
  hearDisk(nodeId: NodeId, isLow: boolean, cause?: string): void;
}
