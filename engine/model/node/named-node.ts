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

/** The node with this id, or the only one with this host name. A personal worker hides no other node. */
export function namedNode<Node extends Named>(
  nodes: readonly Node[],
  name: string,
): Result<Node, NlError> {
  const byId = nodes.find(({ id }) => id === name);
  if (byId !== undefined) return ok(byId);
  const byHost = nodes.filter(({ labels }) => labels[HOST_LABEL] === name);
  const common = withoutPersonal(byHost);
  const found = common.length > 0 ? common : byHost;
  const [node, other] = found;
  if (node !== undefined && other === undefined) return ok(node);
  const ids = (node ? found : nodes).map(({ id }) => id).join(", ");
  return err(
    node === undefined
      ? nlError("not_found", `no node "${cleanLine(name)}"`, `available nodes: ${ids}`)
      : nlError("ambiguous_id", `host ${cleanLine(name)} has several nodes`, `name them: ${ids}`),
  );
}
