import type { DriverStatus } from "../../../engine/platform/task-host.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import type { NodeState } from "./plan-rolling.ts";

/** What a rolling change acts on. Each method throws an `NlFailure` if it fails. */

/** The host has rejected the reboot, so its node still runs. */
export class RebootRejected extends NlFailure {}

/** One node on its machine. */
export interface RollingHost {
  readonly nodeId: string;
  /** The SSH destination, or `local`. */
  readonly name: string;
  /** It has the change, so it is restarted only if it is unhealthy. */
  readonly isCurrent: boolean;
  /** Does all that can fail while the node still runs. */
  prepare(): Promise<void>;
  /** Restarts the agent with the change, or reboots the machine and waits for it. */
  restart(): Promise<void>;
  /** The drivers of the new task host: empty until it responds, null if that cannot be known. */
  readDrivers(): Promise<readonly DriverStatus[] | null>;
  /** Makes the change final. */
  keep(): Promise<void>;
  /** Undoes a change that is not final, without the cluster. */
  restore(): Promise<void>;
  close(): Promise<void>;
}

export type CheckedHost = Pick<RollingHost, "nodeId" | "name" | "readDrivers">;

export type HealthCheck = {
  /** If false, a node that has no driver passes once it is back. */
  readonly needsDriver: boolean;
  readonly interrupted?: AbortSignal;
};

export interface RollingCluster {
  /** Fails unless this command still has the lock. */
  observe(): Promise<readonly NodeState[]>;
  holdLevel(): Promise<void>;
  /** Also ends the holds of earlier commands. */
  releaseLevel(): Promise<void>;
  /** Waits until the node is empty. An earlier drain stays as it is. */
  drain(host: CheckedHost): Promise<void>;
  /** Ends only a drain that a rolling change has started. Returns whether there was one. */
  undrain(nodeId: string): Promise<boolean>;
  /** Waits until the node is back and runs jobs, and returns the evidence. */
  awaitHealthy(host: CheckedHost, check: HealthCheck): Promise<string>;
}
