import type { NodeId } from "../../../engine/model/ids.ts";
import type { AttemptReport } from "../../../engine/state/command.ts";
import {
  type SnapshotMemory,
  snapshotMemory,
} from "../../../engine/storage/snapshots/memory-snapshots.ts";
import { SimClock } from "../world/sim-process.ts";
import { SimTaskHost, type SimTaskHostOptions } from "./sim-task-host.ts";

/** The parts of a node that outlive its agent: clocks, snapshots and the task host. */
export class Machine {
  readonly nodeId: NodeId;
  readonly clock: SimClock;
  readonly host: SimTaskHost;
  /** Reports that the network holds back; null while it delivers them. */
  delayedReports: (readonly AttemptReport[])[] | null = null;
  readonly snapshots: SnapshotMemory;

  /** Without a founding snapshot its disk is empty. */
  constructor(
    options: Omit<SimTaskHostOptions, "clock"> & { readonly bootstrap: Uint8Array | null },
  ) {
    const { bootstrap } = options;
    this.nodeId = options.nodeId;
    this.clock = new SimClock(options.time, options.random);
    this.snapshots = snapshotMemory(bootstrap === null ? [] : [["founding", bootstrap]]);
    this.host = new SimTaskHost({ ...options, clock: this.clock });
  }
}
