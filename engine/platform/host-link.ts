import type { NlError } from "../lib/error-code.ts";
import type { AttemptId, NodeId } from "../lib/ids.ts";
import type { Done } from "./completion.ts";
import type { LinkedNode } from "./leader-link.ts";
import type { Declined, TaskRequest, TaskSecret, TaskStatus, TaskStop } from "./task-host.ts";

/** What a node that has no replicated state says to the leader. */
export type HostBeat = {
  readonly nodeId: NodeId;
  /** Those that live, and those whose end the cluster may not know yet. */
  readonly tasks: readonly TaskStatus[];
  /** Null: a task host speaks whose agent is away. It gets no work. */
  readonly agent: WorkerBeat | null;
};

/** Of the agent of a node that only works. */
export type WorkerBeat = {
  readonly memoryUsedBytes: number;
  readonly cpuUsedMillis: number;
  readonly version: string;
  /** It takes no new work until there is more room on its disk. */
  readonly lowDisk: boolean;
  /** While there is nothing to do, the answer may take so long. */
  readonly waitMillis: number;
};

export type TaskStart = { readonly request: TaskRequest; readonly secrets: readonly TaskSecret[] };

/** What the node would do if it had a replica. */
export type HostOrders = {
  /** False: this leader does not answer for the node now, and the lease runs out. */
  readonly granted: boolean;
  readonly starts: readonly TaskStart[];
  readonly stops: readonly TaskStop[];
  /** The host did not name them: to be written down as ended, unless it has them after all. */
  readonly declines: readonly Declined[];
  /** The cluster knows their ends. */
  readonly settled: readonly AttemptId[];
  /** Where to ask next time. */
  readonly servers: readonly LinkedNode[];
};

/** How such a node reaches the leader: through any server. May be lost. */
export interface HostLink {
  holdTasks(beat: HostBeat, done: Done<HostOrders, NlError>): void;
}
