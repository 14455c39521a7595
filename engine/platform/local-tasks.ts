import type { Attempt, NodeRecord } from "../state/cluster-state.ts";
import type { Done } from "./completion.ts";

export type LocalStop = {
  readonly node: NodeRecord;
  readonly attempts: readonly Attempt[];
  /** False if the node has other tasks, which must keep running and would die with their host. */
  readonly mayStopHost: boolean;
};

/** The tasks of the other nodes on this machine. */
export interface LocalTasks {
  /** Whether the node last started on this machine before a reboot, which ended its processes. */
  hasRebooted(node: NodeRecord): boolean;
  /** Succeeds once nothing of these attempts runs or can start. The error is one sentence. */
  stop(stop: LocalStop, done: Done<void, string>): void;
}
