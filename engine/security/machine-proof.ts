import { createHash } from "node:crypto";
import type { NodeLabels } from "../model/jobs/constraints.ts";
import { GPU_MACHINE } from "../model/node/gpus.ts";
import { MACHINE_ID } from "../model/node/machine-id.ts";

/**
 * Nodes with equal machine labels share memory and GPUs. Every user can read those labels, but each
 * is the hash of a text with the machine's boot id. A personal worker must present that text.
 *
 * Invariants: a label without its text is not recorded. The text itself is never recorded.
 *
 * Example: a worker on a laptop copies the labels of a GPU server from the node list. It registers
 * without them, so its jobs reserve nothing on that server.
 */

const proofOf = (label: string): string => `${label}/proof`;
const HASH_LENGTHS: ReadonlyMap<string, number> = new Map([
  [MACHINE_ID, 32],
  [GPU_MACHINE, 16],
]);

export const proofLabels = (texts: {
  readonly memory: string;
  readonly gpus: string;
}): NodeLabels => ({
  [proofOf(MACHINE_ID)]: texts.memory,
  [proofOf(GPU_MACHINE)]: texts.gpus,
});

export function provenLabels(labels: NodeLabels): NodeLabels {
  const proven = new Map(Object.entries(labels));
  for (const [label, length] of HASH_LENGTHS) {
    const hash = createHash("sha256")
      .update(labels[proofOf(label)] ?? "")
      .digest("hex");
    if (labels[label] !== hash.slice(0, length)) proven.delete(label);
    proven.delete(proofOf(label));
  }
  return Object.fromEntries(proven);
}
