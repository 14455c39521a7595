import { err, ok, type Result } from "../../lib/result.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { type NlError, nlError } from "../error-code.ts";
import { HOST_LABEL } from "../jobs/constraints.ts";
import { withoutPersonal } from "./personal-node.ts";

type Named = {
  readonly id: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly owner?: string | undefined;
};

/** The node with this id, or all nodes with this host name. Never empty. */
export function namedNodes<Node extends Named>(
  nodes: readonly Node[],
  name: string,
): Result<readonly Node[], NlError> {
  const byId = nodes.filter(({ id }) => id === name);
  const found = byId.length > 0 ? byId : nodes.filter(({ labels }) => labels[HOST_LABEL] === name);
  if (found.length > 0) return ok(found);
  const hint = `available nodes: ${idsOf(nodes)}`;
  return err(nlError("not_found", `no node "${cleanLine(name)}"`, hint));
}

/** The node with this id, or the only one with this host name. A personal worker hides no other node. */
export function namedNode<Node extends Named>(
  nodes: readonly Node[],
  name: string,
): Result<Node, NlError> {
  const named = namedNodes(nodes, name);
  if (!named.ok) return named;
  const common = withoutPersonal(named.value);
  const found = common.length > 0 ? common : named.value;
  const [node, other] = found;
  if (node !== undefined && other === undefined) return ok(node);
  const message = `host ${cleanLine(name)} has several nodes`;
  return err(nlError("ambiguous_id", message, `name one of them: ${idsOf(found)}`));
}

const idsOf = (nodes: readonly Named[]): string => nodes.map(({ id }) => id).join(", ");
