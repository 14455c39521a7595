import type { NlError } from "../model/error-code.ts";
import type { AttemptId, NodeId } from "../model/ids.ts";
import type { Exemption } from "../model/node/exemption-watch.ts";
import type { Done } from "./completion.ts";
import type { LinkedNode } from "./leader-link.ts";
import type { Declined, TaskRequest, TaskSecret, TaskStatus, TaskStop } from "./task-host.ts";

/** What a node without replicated state reports to the leader. */
export type HostBeat = {
  readonly nodeId: NodeId;
  /** The caller's instance of the node. */
  readonly instance?: string | undefined;
  /** The IP address of the caller's connection. The server that receives the call adds it. */
  readonly source?: string | undefined;
  /** Running tasks, and finished ones whose result the cluster may not know yet. */
  readonly tasks: readonly TaskStatus[];
  /** Null when the caller is a task host whose agent is down. It gets no new work. */
  readonly agent: WorkerBeat | null;
};

/** Sent by the agent of a worker node. */
export type WorkerBeat = {
  readonly memoryUsedBytes: number;
  readonly cpuUsedMillis: number;
  readonly version: string;
  /** The node accepts no new work until it has more disk space. */
  readonly lowDisk: boolean;
  readonly lowDiskCause?: string | undefined;
  /** How long the leader may hold the call while there is nothing to do. */
  readonly waitMillis: number;
  /** Attempts whose start it has received, and that wait for a slot. */
  readonly queued: readonly AttemptId[];
  /** The index of the newest lease without an exemption that the task hosts have applied. */
  readonly leaseBoundIndex?: number;
  /** A temporary worker requests its removal, and allows its jobs this time to finish. */
  readonly leaveWithinMillis?: number | undefined;
  /** The `challenge` of the latest orders. */
  readonly challenge?: string | undefined;
};

export type TaskStart = { readonly request: TaskRequest; readonly secrets: readonly TaskSecret[] };

/** Attempts that hold slots, and those that take over these slots, in order. */
export type QueueOrder = {
  readonly holders: readonly AttemptId[];
  readonly queued: readonly AttemptId[];
};

/** What the node would do if it had a replica. */
export type HostOrders = {
  /** False when this leader does not renew the node's lease now, so it will expire. */
  readonly granted: boolean;
  readonly exemption?: Exemption | undefined;
  /** Another instance claims the node. The agent repeats this, to prove that it still runs. */
  readonly challenge?: string | undefined;
  readonly starts: readonly TaskStart[];
  /** A start that is queued in one of these must wait for its turn. */
  readonly queues: readonly QueueOrder[];
  readonly stops: readonly TaskStop[];
  /**
   * Attempts that the host did not list. It records them as finished, unless it has them by now.
   */
  readonly declines: readonly Declined[];
  /** Attempts whose results the cluster has recorded. */
  readonly settled: readonly AttemptId[];
  /** The servers to call next time. */
  readonly servers: readonly LinkedNode[];
};

/** How such a node reaches the leader, through any server. Calls may be lost. */
export interface HostLink {
  holdTasks(beat: HostBeat, done: Done<HostOrders, NlError>): void;
}
