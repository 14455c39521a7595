import type { NodeLabels } from "../constraints.ts";

const MACHINE_ID = "nl.machine-id";

export const machineIdLabel = (id: string): NodeLabels => (id === "" ? {} : { [MACHINE_ID]: id });

/**
 * Equal for nodes that share a boot, a process namespace and a network namespace, whatever their
 * host names. Empty if unknown, as for a node of an earlier version: such a node shares nothing.
 */
export const machineId = ({ labels }: { readonly labels: NodeLabels }): string =>
  labels[MACHINE_ID] ?? "";
