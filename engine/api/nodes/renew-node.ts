import {
  type HoldAuthoritiesRequest,
  type HoldAuthoritiesResponse,
  type RenewNodeRequest,
  type RenewNodeResponse,
  UpkeepService,
} from "../../../proto/gen/nl/v1/upkeep.ts";
import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import { caFingerprint } from "../../security/tokens/join-token.ts";
import { callNamedNode } from "../pipeline/call-node.ts";
import { type Caller, rejectNode } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { isWorker, renewWorker, unchanged } from "./renew-worker.ts";

/** Answered by the node itself, one hop away at most. */
export async function renewNode(
  context: ApiContext,
  caller: Caller,
  request: RenewNodeRequest,
): Promise<Result<RenewNodeResponse, NlError>> {
  const rejection = rejectNode(caller, UpkeepService.renewNode.path, request.nodeId as NodeId);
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
}

/** The leader calls this on each server. The CA's key can issue any node or user certificate. */
export async function holdAuthorities(
  context: ApiContext,
  _caller: Caller,
  { authorities }: HoldAuthoritiesRequest,
): Promise<Result<HoldAuthoritiesResponse, NlError>> {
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
}
