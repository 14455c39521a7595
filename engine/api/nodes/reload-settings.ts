import { type ReloadSettingsResponse, UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import type { Handler } from "../operations/handler.ts";
import { callNamedNode } from "../pipeline/call-node.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** Answered by the node itself, one hop away at most. */
export const reloadSettings: Handler<"reloadSettings"> = async (context, caller, request) => {
  if (request.nodeId === context.nodeId) return reloadHere(context);
  return callNamedNode(context, caller, { rpc: UpkeepService.reloadSettings, request });
};

/** Also runs on worker nodes. */
export async function reloadHere({
  nodeId,
  reloadSettings: reload,
}: Pick<ApiContext, "nodeId" | "reloadSettings">): Promise<
  Result<ReloadSettingsResponse, NlError>
> {
  const reloaded = await reload();
  if (!reloaded.ok) return reloaded;
  const { changed, waiting } = reloaded.value;
  return ok({ nodeId, changed: [...changed], waiting: [...waiting] });
}
