import type { NlError } from "../../model/error-code.ts";
import { nlError } from "../../model/error-code.ts";
import { EVENTS_LEVEL } from "../../model/feature-level.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";

/** How a worker node and a server reject a method that they do not know. */
const UNKNOWN_METHOD: readonly string[] = ["refused", "forbidden", "invalid_argument"];

/** Null unless the call failed because the node is too old to be diagnosed remotely. */
export function rejectOlderNode(node: NodeRecord, { code }: NlError): NlError | null {
  if (node.featureLevel >= EVENTS_LEVEL || !UNKNOWN_METHOD.includes(code)) return null;
  return nlError(
    "refused",
    `node ${node.id} runs nl ${node.version}, which cannot be diagnosed remotely`,
    "run nl doctor on its machine, or upgrade it: nl help upgrades",
  );
}
