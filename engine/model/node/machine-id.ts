import type { NodeLabels } from "../jobs/constraints.ts";

export const MACHINE_ID = "nl.machine-id";
const ACCOUNT = "nl.machine-id/account";
const DIRECTORY = "nl.machine-id/directory";
const MEMORY_CGROUP = "nl.machine-id/memory-cgroup";
/** Equal for nodes that run on the same kernel, since the same boot. */
export const BOOT_LABEL = "nl.machine-id/boot";
/** A hash of /etc/machine-id, which outlasts a reboot. Cloned machines share it. */
export const SYSTEM_LABEL = "nl.machine-id/system";

type Labelled = { readonly labels: NodeLabels };

/** What another node on the same machine needs to stop a node's tasks. */
export type MachineAccess = {
  /** Equal for nodes that have the same Unix account and Docker daemon. */
  readonly account: string;
  /** The real path of the node's data directory. */
  readonly directory: string;
};

export const machineIdLabels = (id: string, { account, directory }: MachineAccess): NodeLabels => ({
  [MACHINE_ID]: id,
  [ACCOUNT]: account,
  [DIRECTORY]: directory,
});

/**
 * Equal for nodes that share a boot, a process namespace and a network namespace, whatever their
 * host names. Empty if unknown, as in a record stored by an old release: such a node shares nothing.
 */
export const machineId = ({ labels }: Labelled): string => labels[MACHINE_ID] ?? "";

/** The cgroup that limits a node to less than its machine's memory; null if there is none. */
export const memoryCgroupLabels = (cgroup: string | null): NodeLabels =>
  cgroup === null ? {} : { [MEMORY_CGROUP]: cgroup };

/** Equal for nodes that offer the same memory: one machine's, or one cgroup's. Empty if unknown. */
export function memoryPoolId(node: Labelled & { readonly memoryBytes: number }): string {
  const id = machineId(node);
  return id === "" ? "" : `${id} ${node.memoryBytes} ${node.labels[MEMORY_CGROUP] ?? ""}`;
}

export const nodeDirectory = ({ labels }: Labelled): string => labels[DIRECTORY] ?? "";

/** The labels that `canStopEachOther` compares. */
export const machineIdentity = (labels: NodeLabels): NodeLabels => ({
  [MACHINE_ID]: labels[MACHINE_ID] ?? "",
  [ACCOUNT]: labels[ACCOUNT] ?? "",
});

/** Whether each of two nodes can see and stop the processes and containers of the other. */
export const canStopEachOther = (one: Labelled, other: Labelled): boolean =>
  machineId(one) !== "" &&
  machineId(one) === machineId(other) &&
  one.labels[ACCOUNT] === other.labels[ACCOUNT];
