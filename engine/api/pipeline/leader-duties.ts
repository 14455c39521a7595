import type { BlobOrders, BlobReport } from "../../model/blobs/blob-sync.ts";
import type { NlError } from "../../model/error-code.ts";
import type { Index, NodeId } from "../../model/ids.ts";
import type { Done } from "../../platform/completion.ts";
import type { Heartbeat, HeartbeatAnswer } from "../../platform/control-link.ts";
import type { HostBeat, HostOrders } from "../../platform/host-link.ts";
import type { TaskRequest } from "../../platform/task-host.ts";
import type { AttemptReport, RegisterNode } from "../../state/command.ts";

type Orders = Omit<HostOrders, "starts" | "servers"> & {
  readonly starts: readonly TaskRequest[];
};

/** The leader's contact with a node since it became the leader. */
export type NodeContact = {
  readonly lastHeardMillis: number;
  /** The node has been unresponsive for so long that it gets no new jobs. */
  readonly suspect: boolean;
  /** The node is low on disk space, so it gets no new jobs. */
  readonly lowOnDisk: boolean;
};

/**
 * The leader functions that API calls use. While this node is not the leader, every call fails
 * with `no_leader` and every query is empty.
 */
export interface LeaderDuties {
  heartbeat(beat: Heartbeat, done: Done<HeartbeatAnswer, NlError>): void;
  /** The returned start requests do not include secrets. */
  holdTasks(beat: HostBeat, done: Done<Orders, NlError>): void;
  report(reports: readonly AttemptReport[], done: Done<Index, NlError>): void;
  register(node: RegisterNode, done: Done<Index, NlError>): void;
  /** Records the changes of a holder's store, and returns what it should copy and delete. */
  syncBlobs(report: BlobReport, done: Done<BlobOrders, NlError>): void;
  /** Empty while this node does not lead. */
  hearings(): ReadonlyMap<NodeId, NodeContact>;
  /** Records another server's report of its free disk space. */
  hearDisk(nodeId: NodeId, isLow: boolean): void;
}
