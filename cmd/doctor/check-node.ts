import type { Client, Node } from "../../engine/client/client.ts";
import { ok, type Result } from "../../engine/lib/result.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import { statusOf } from "../../engine/model/node/node-status.ts";
import { type Finding, failure, fine, warning } from "./finding.ts";
import type { MachineNode } from "./machine-nodes.ts";

export const findAgent = ({ nodeId, directory, isRunning }: MachineNode): Finding =>
  isRunning
    ? fine("node", `${nodeId} is running in ${directory}`)
    : warning("node", `${nodeId} is not running; its log is ${directory}/nl.log`);

/** The findings of a node about itself. */
export async function findRemotely(
  client: Client,
  node: Node,
): Promise<Result<readonly Finding[], NlError>> {
  const checked = await client.checkNode(node.id);
  if (!checked.ok) return checked;
  const own = checked.value.findings.map(({ check, state, detail, fix }): Finding => {
    return { check, state: state === "ok" || state === "failure" ? state : "warning", detail, fix };
  });
  return ok(own);
}

/** Unlike the checks of its machine, a node's status reflects its settings. */
export function findStatus(node: Node): Finding {
  const { status, cause } = statusOf(node);
  if (cause === "") return fine("status", status);
  const finding = status === "no driver" || status === "disk full" ? failure : warning;
  return finding("status", `${status}: ${cause}`);
}
