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

/** What the leader has heard of a node since it began to lead. */
export type NodeContact = {
  readonly lastHeardMillis: number;
  /** Silent for so long that it gets no new work. */
  readonly suspect: boolean;
  /** Has so little room on its disk that it gets none either. */
  readonly lowOnDisk: boolean;
};

/**
 * The part of the leader's duties that calls reach. While this node does not lead, every call is
 * answered `no_leader` and there is nothing to know.
 */
export interface LeaderDuties {
  heartbeat(beat: Heartbeat, done: Done<HeartbeatAnswer, NlError>): void;
  /** What starts is without its secrets. */
  holdTasks(beat: HostBeat, done: Done<Orders, NlError>): void;
  report(reports: readonly AttemptReport[], done: Done<Index, NlError>): void;
  register(node: RegisterNode, done: Done<Index, NlError>): void;
  /** Empty while this node does not lead. */
  hearings(): ReadonlyMap<NodeId, NodeContact>;
  /** What another server says of the room on its disk. */
  hearDisk(nodeId: NodeId, isLow: boolean): void;
}
