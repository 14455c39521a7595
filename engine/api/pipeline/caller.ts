import { ForwardService } from "../../../proto/gen/nl/v1/forward.ts";
import { WorkerService } from "../../../proto/gen/nl/v1/worker.ts";
import { type ErrorCode, type NlError, nlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import { isSharedOperation } from "../../model/users/shared-operations.ts";
import { teamNameOf } from "../../model/users/team-name.ts";
import type { Principal } from "../../security/identity.ts";
import { type Actor, mayAccess, type Owned } from "../../security/ownership.ts";
import { matchesRecord } from "../../security/personal-binding.ts";
import type { PresentedCredential } from "../../security/presented-credential.ts";
import { accessOf } from "../../security/roles.ts";
import { wasRemoved } from "../../state/cluster/worker-names.ts";
import type { ClusterView, NodeRecord } from "../../state/cluster-state.ts";
import { outlastsDrain } from "../../state/jobs/attempts/restart-rules.ts";
import { rejectionError } from "../../state/rejection-table.ts";
import type { ScheduleOutline } from "../../state/schedule-queries.ts";
import { permissionDenied } from "./permission-denied.ts";

/** The caller's identity and deadline. */
export type Caller = {
  readonly principal: Principal;
  /** Null for a node, and on an unauthenticated port. */
  readonly credential: PresentedCredential | null;
  /** The real caller, if `principal` is a team (`withPerson`) or another owner (`inNameOf`). */
  readonly person?: string;
  /** Set for an authorized member of any team: the schedule that now shares an object with them. */
  readonly sharedBy?: ((object: Owned) => ScheduleOutline | undefined) | undefined;
  /** Set for an admitted user: credentials from before this time say nothing about her role. */
  readonly trustedSince?: number;
  /** The deadline on this node's monotonic clock. */
  readonly deadlineMillis: number;
  /** Aborted when the caller disconnects. Only long-lived calls have one. */
  readonly signal: AbortSignal | null;
  /** True if another node forwarded the call; it is never forwarded again. */
  readonly forwarded: boolean;
  /** Only for a node: the IP address of its connection, if that is known. */
  readonly source?: string | undefined;
  /** From the request's `traceparent`, if it has a valid one. */
  readonly traceId?: string | undefined;
  /** The caller will not receive a denial of this call, so none is audited or counted. */
  readonly isOptional?: boolean;
  /** Set on long-lived calls: records each ownership check, to repeat it when roles change. */
  readonly onOwnerCheck?: (method: string, object: Owned) => void;
};

/** A request that its transport denied before it had a caller, so the pipeline never sees it. */
export type AnonymousDenial = {
  /** The gRPC path, or `HTTP`. */
  readonly path: string;
  readonly code: ErrorCode;
  readonly traceId: string | undefined;
};

/** The name of an unauthenticated caller in the logs. */
export const NOBODY_NAME = "nobody";

/** `Jobs/SubmitJob`. The path is untrusted input until it matches a method. */
export const operationName = (path: string): string =>
  path.slice(path.lastIndexOf(".") + 1).slice(0, 100);

/** The caller's name in the log. It omits the role, which may change. */
export const authorOf = (principal: Principal): string =>
  principal.kind === "node" ? `node/${principal.nodeId}` : `user/${principal.name}`;

/** The caller's names in the audit log: the person, and the team or owner that they act as. */
export const auditedAs = ({
  principal,
  person,
}: Caller): { readonly by: string; readonly as?: string } =>
  person === undefined
    ? { by: authorOf(principal) }
    : { by: `user/${person}`, as: authorOf(principal) };

/** The caller as the ownership rule sees them in a call of `method`. */
export const actorOf = ({ principal }: Caller, method: string): Required<Actor> => ({
  principal: authorOf(principal),
  anyOwner: accessOf(principal, method) === "all",
});

/** Whether the caller's role allows `method` on this object, apart from any team. */
export const mayUseByRole = (caller: Caller, method: string, object: Owned): boolean =>
  accessOf(caller.principal, method) !== "none" && mayAccess(actorOf(caller, method), object);

/** The schedule whose `team` allows the caller `method` on this object. */
export const sharedFor = (
  caller: Caller,
  method: string,
  object: Owned,
): ScheduleOutline | undefined =>
  mayCallAsMember(caller, method) ? caller.sharedBy?.(object) : undefined;

const mayCallAsMember = ({ principal, sharedBy }: Caller, method: string): boolean =>
  sharedBy !== undefined &&
  principal.kind === "user" &&
  isSharedOperation(operationName(method).replace("/", "."), principal.role);

/** Whether the caller may use `method` on this object. Starting work also needs `authorizeStart`. */
export const mayUse = (caller: Caller, method: string, object: Owned): boolean =>
  mayUseByRole(caller, method, object) || sharedFor(caller, method, object) !== undefined;

/** Null when the caller may use `method` on this object. */
export function rejectUnlessOwner(caller: Caller, method: string, object: Owned): NlError | null {
  if (!mayUse(caller, method, object)) {
    const denied = permissionDenied(caller.principal, method);
    const team = teamNameOf(object.principal.replace("user/", ""));
    if (team !== null) return { ...denied, hint: `a member first runs: nl team use ${team}` };
    return caller.sharedBy?.(object) === undefined ? denied : { ...denied, hint: NOT_SHARED };
  }
  caller.onOwnerCheck?.(method, object);
  return null;
}

const NOT_SHARED = "sharing a schedule does not allow this; ask its owner, or see nl help teams";

/** Null when the caller may use `method` on this node. Call `rejectMethod` first. */
export function rejectNode(
  caller: Caller,
  method: string,
  { id, owner }: Pick<NodeRecord, "id" | "owner">,
): NlError | null {
  const isOwner = owner === authorOf(caller.principal);
  return rejectUnlessOwner(caller, method, { principal: isOwner ? owner : `node/${id}` });
}

/** Null when the caller may use `method` at all. */
export const rejectMethod = (caller: Caller, method: string): NlError | null =>
  accessOf(caller.principal, method) === "none" && !mayCallAsMember(caller, method)
    ? permissionDenied(caller.principal, method)
    : null;

/**
 * Calls that a node relays for a user, with the error code that makes the client try another node.
 */
const RELAYED: ReadonlyMap<string, ErrorCode> = new Map<string, ErrorCode>([
  [ForwardService.call.path, "unreachable"],
  [WorkerService.readLocalOutput.path, "draining"],
]);

/** Rejects a node whose certificate has outlived its membership, through a removal or a restore. */
export function rejectFormer(
  principal: Principal,
  path: string,
  { view, now }: { readonly view: ClusterView; readonly now: number },
): NlError | null {
  if (principal.kind !== "node") return null;
  const { nodeId, personal } = principal;
  const node = view.nodes.get(nodeId);
  const isMember = !wasRemoved(view, nodeId) && matchesRecord(personal, node);
  if (isMember && !(node && ignoresRemoval(view, node, now))) return null;
  const code = RELAYED.get(path);
  if (code !== undefined)
    return nlError(code, `node ${nodeId} has left this cluster`, "try another node: --addr");
  const removed = rejectionError({ kind: "removed-node", nodeId });
  return personal === undefined ? removed : { ...removed, hint: "add a new one: nl worker up" };
}

/** The time after the deadline of its removal in which a personal worker must stop its tasks. */
const STOP_MILLIS = 60_000;
/** The same for handing over its data. */
const EVACUATION_MILLIS = 3_600_000;

/** Its attempts would hold their resources forever. Without its calls, it becomes lost and leaves. */
function ignoresRemoval(view: ClusterView, node: NodeRecord, now: number): boolean {
  const isLeaving = node.owner !== undefined && node.seat === "leaving";
  if (!isLeaving || node.drain === null) return false;
  const live = view.liveAttempts(node.id);
  if (live.some((attempt) => outlastsDrain(view, attempt))) return false;
  const hasTasks = live.length > 0;
  return now > node.drain.deadlineAt + (hasTasks ? STOP_MILLIS : EVACUATION_MILLIS);
}

/** A caller whose stream ends when `signal` aborts. */
export type Reader = Caller & {
  readonly signal: AbortSignal;
  /** Ends the response with an error, even if the client does not read. */
  readonly cutOff?: ((why: NlError) => void) | undefined;
};

/** This node as the caller of its own API. */
export const nodeCaller = <Signal extends AbortSignal | null>(
  nodeId: NodeId,
  deadlineMillis: number,
  signal: Signal,
): Caller & { readonly signal: Signal } => ({
  principal: { kind: "node", nodeId },
  credential: null,
  deadlineMillis,
  signal,
  forwarded: false,
});
