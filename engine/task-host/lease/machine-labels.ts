import { createHash } from "node:crypto";
import { readlinkSync } from "node:fs";
import type { NodeLabels } from "../../model/constraints.ts";
import { machineIdLabel } from "../../model/node/machine-id.ts";
import { bootId } from "./boot-clock.ts";

let ownId: string | null = null;

/** The labels by which nodes recognize that they share a machine. */
export function machineLabels(): NodeLabels {
  ownId ??= readMachineId();
  return machineIdLabel(ownId);
}

/** Empty if /proc does not show the namespaces. */
function readMachineId(): string {
  try {
    const namespaces = ["pid", "net"].map((kind) => readlinkSync(`/proc/self/ns/${kind}`));
    const identity = [bootId(), ...namespaces].join(" ");
    return createHash("sha256").update(identity).digest("hex").slice(0, 32);
  } catch {
    return "";
  }
}
