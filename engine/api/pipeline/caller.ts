import { ForwardService } from "../../../proto/gen/nl/v1/forward.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { type ErrorCode, type NlError, nlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import type { Principal } from "../../security/identity.ts";
import { type Actor, mayAccess, type Owned } from "../../security/ownership.ts";
import type { PresentedCredential } from "../../security/presented-credential.ts";
import { accessOf } from "../../security/roles.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { rejectionError } from "./errors.ts";
import { permissionDenied } from "./permission-denied.ts";

/** Who asks, and how long they wait for the answer. */
export type Caller = {
  readonly principal: Principal;
  /** Null: a node, a user for whom an older server asks, or a port where nobody shows anything. */
  readonly shown: PresentedCredential | null;
  /** On this node's monotonic clock: nobody waits for the answer after it. */
  readonly deadlineMillis: number;
  /** Aborted when the caller is gone. Only calls that may last carry one. */
  readonly signal: AbortSignal | null;
  /** True when another node sent the call here: it goes no further. */
  readonly forwarded: boolean;
  /** Set on calls that last: told of each ownership check, to repeat it when roles change. */
  readonly onOwnerCheck?: (method: string, object: Owned) => void;
};

/** How a caller stands in the log: without the role, which may be another one tomorrow. */
export const authorOf = (principal: Principal): string =>
  principal.kind === "node" ? `node/${principal.nodeId}` : `user/${principal.name}`;

/** The caller as the ownership rule sees them in a call of `method`. */
export const actorOf = ({ principal }: Caller, method: string): Required<Actor> => ({
  principal: authorOf(principal),
  anyOwner: accessOf(principal, method) === "all",
});

/** Null when the caller may use `method` on this object. Call `rejectMethod` first. */
export function rejectUnlessOwner(caller: Caller, method: string, object: Owned): NlError | null {
  if (!mayAccess(actorOf(caller, method), object))
    return permissionDenied(caller.principal, method);
  caller.onOwnerCheck?.(method, object);
  return null;
}

/** Null when the caller may use `method` on this node. Call `rejectMethod` first. */
export const rejectNode = (caller: Caller, method: string, nodeId: NodeId): NlError | null =>
  rejectUnlessOwner(caller, method, { principal: authorOf({ kind: "node", nodeId }) });

/** Null when the caller may use `method` at all. */
export const rejectMethod = (caller: Caller, method: string): NlError | null =>
  accessOf(caller.principal, method) === "none" ? permissionDenied(caller.principal, method) : null;

/** What a node asks for a user, with the code at which that user's client turns to another node. */
const RELAYED: ReadonlyMap<string, ErrorCode> = new Map<string, ErrorCode>([
  [ForwardService.call.path, "unreachable"],
  [WorkerService.readLocalOutput.path, "draining"],
]);

/** A node's certificate outlives its membership: the replicated table says when it is worth nothing. */
export function rejectFormer(
  { principal }: Caller,
  path: string,
  view: ClusterView,
): NlError | null {
  if (principal.kind !== "node" || !view.formerNodes.has(principal.nodeId)) return null;
  const { nodeId } = principal;
  const code = RELAYED.get(path);
  if (code === undefined) return rejectionError({ kind: "removed-node", nodeId });
  return nlError(code, `node ${nodeId} has left this cluster`, "try another node: --addr");
}
