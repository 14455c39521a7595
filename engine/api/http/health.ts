import { ClusterService } from "../../../proto/gen/nl/v1/cluster.ts";
import { nlError } from "../../model/error-code.ts";
import { nodeCaller } from "../pipeline/caller.ts";
import { noLeader } from "../pipeline/errors.ts";
import { problemResponse } from "./problem.ts";
import { callApi } from "./route.ts";
import type { WebDeps } from "./web-deps.ts";

/** Reports whether this node can serve. Load balancers and supervisors call it without a token. */
export async function health(deps: WebDeps): Promise<Response> {
  const deadlineMillis = deps.platform.clock.monotonicMillis() + 1_000;
  const caller = nodeCaller(deps.nodeId, deadlineMillis, new AbortController().signal);
  const status = await callApi({ deps, caller }, ClusterService.getStatus, {});
  if (!status.ok) return problemResponse(status.error);
  if (status.value.leaderId === "") return problemResponse(noLeader());
  if (status.value.ready) return new Response("READY\n");
  return problemResponse(nlError("unreachable", "this node is still catching up", "", 1_000));
}
