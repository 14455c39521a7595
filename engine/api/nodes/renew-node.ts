import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { err, ok } from "../../lib/result.ts";
import { failWith } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import { caFingerprint } from "../../security/tokens/join-token.ts";
import type { Handler } from "../operations/handler.ts";
import { callNamedNode } from "../pipeline/call-node.ts";
import { rejectNode } from "../pipeline/caller.ts";
import { isWorker, renewWorker, unchanged } from "./renew-worker.ts";

/** Answered by the node itself, one hop away at most. */
export const renewNode: Handler<"renewNode"> = async (context, caller, request) => {
  const rejection = rejectNode(caller, UpkeepService.renewNode.path, {
    id: request.nodeId as NodeId,
  });
  if (rejection !== null) return err(rejection);
  const { nodeId, certificates, platform } = context;
  if (request.nodeId !== nodeId) {
    const named = context.replica.view.nodes.get(request.nodeId as NodeId);
    if (named !== undefined && isWorker(named)) return renewWorker(context, caller, named);
    return callNamedNode(context, caller, { rpc: UpkeepService.renewNode, request });
  }
  const renewed = await certificates.renew();
  if (!renewed.ok) return err(unchanged(nodeId, renewed.error));
  const { id: serial, expiresAt } = renewed.value;
  platform.logger.log("info", "node certificate renewed", { serial });
  return ok({ nodeId, serial, expiresAt });
};

/** The leader calls this on each server. The CA's key can issue any node or user certificate. */
export const holdAuthorities: Handler<"holdAuthorities"> = async (
  context,
  _caller,
  { authorities },
) => {
  if (authorities.length === 0)
    return failWith("invalid_argument", "the request contains no CA certificate");
  const { nodeId, certificates, platform } = context;
  const held = await certificates.hold(authorities);
  if (!held.ok) return err(unchanged(nodeId, held.error));
  const [signing, other] = authorities.map((one) => caFingerprint(one.certificatePem));
  platform.logger.log("info", "authorities", {
    signing: signing ?? "",
    trustedBeside: other ?? "",
  });
  return ok({});
};
