import type { NlError } from "../model/error-code.ts";
import type { AttemptId, Index, NodeId, Term } from "../model/ids.ts";
import type { Exemption } from "../model/node/exemption-watch.ts";
import type { AttemptReport, RegisterNode } from "../state/command.ts";
import type { StateMark } from "../state/hash/state-marks.ts";
import type { Done } from "./completion.ts";

export type Heartbeat = {
  readonly nodeId: NodeId;
  readonly attemptIds: readonly AttemptId[];
  readonly running: number;
  readonly memoryUsedBytes: number;
  readonly cpuUsedMillis: number;
  /** The digest of this node's replica, for comparison with the others. */
  readonly stateMark: StateMark;
  /** The version of this process; the node table may still show the previous one. */
  readonly version: string;
  /** The index of the newest lease without an exemption that the task hosts have applied. */
  readonly leaseBoundIndex?: number;
  /** Set while this server is in contact with another copy of the cluster. */
  readonly divergedWarning?: string | undefined;
};

export type HeartbeatAnswer = {
  readonly term: Term;
  readonly commitIndex: Index;
  readonly granted: boolean;
  /** This node's state differs from that of a majority of servers, so it must stop. */
  readonly outvoted: boolean;
  readonly exemption?: Exemption | undefined;
};

/** How a node's executor reaches the leader: heartbeats, reports, registration. May be lost. */
export interface ControlLink {
  heartbeat(beat: Heartbeat, done: Done<HeartbeatAnswer, NlError>): void;
  /** Done = committed and applied by the leader; repeat until the own replica shows it. */
  report(reports: readonly AttemptReport[], done: Done<Index, NlError>): void;
  register(node: RegisterNode, done: Done<Index, NlError>): void;
}
