import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError } from "../../model/error-code.ts";
import type { AttemptId, Index, NodeId } from "../../model/ids.ts";
import type { Heartbeat } from "../../platform/control-link.ts";
import { provenLabels } from "../../security/machine-proof.ts";
import { isPersonalCaller } from "../../security/personal-binding.ts";
import type { RegisterNode } from "../../state/command.ts";
import { reportFromWire } from "../../state/jobs/attempts/report-attempts.ts";
import { registerFromWire } from "../../state/nodes/register-node.ts";
import type { Handler } from "../operations/handler.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { originOf } from "./origin-of.ts";

/** Runs on the leader. A node may send heartbeats only for itself. */
export const heartbeat: Handler<"heartbeat"> = async (context, caller, request) => {
  if (!isSelf(caller, request.nodeId)) return rejectOther(caller);
  const { stateIndex, stateHash, ...fields } = request;
  const beat: Heartbeat = {
    ...fields,
    nodeId: request.nodeId as NodeId,
    attemptIds: request.attemptIds as AttemptId[],
    stateMark: { index: stateIndex as Index, hash: stateHash },
  };
  return new Promise((resolve) =>
    context.duties.heartbeat(beat, (done) =>
      resolve(done.ok ? ok({ exemption: undefined, ...done.value }) : done),
    ),
  );
};

export const report: Handler<"report"> = async (context, caller, request) => {
  if (!request.reports.every((one) => isSelf(caller, one.nodeId))) return rejectOther(caller);
  const reports = readWire(() => request.reports.map(reportFromWire));
  if (!reports.ok) return reports;
  return new Promise((resolve) =>
    context.duties.report(reports.value, (done) =>
      resolve(done.ok ? ok({ index: done.value }) : done),
    ),
  );
};

export const register: Handler<"register"> = async (context, caller, request) => {
  if (!isSelf(caller, request.nodeId)) return rejectOther(caller);
  const labels = isPersonalCaller(caller.principal) ? provenLabels(request.labels) : request.labels;
  const node = readWire(() => registerFromWire({ ...request, labels }));
  if (!node.ok) return node;
  if (isPersonalCaller(caller.principal) && !isPlausible(node.value)) {
    const sentence = `node ${request.nodeId} has too many labels, or invalid ones`;
    return failWith("refused", sentence, "remove labels, and start it again");
  }
  if (!mayHaveRoles(context, node.value)) return rejectServer(node.value.nodeId);
  const origin = await originOf(context, caller, node.value);
  return new Promise((resolve) =>
    context.duties.register(
      node.value,
      (done) => resolve(done.ok ? ok({ index: done.value }) : done),
      origin,
    ),
  );
};

const DESCRIPTION_LENGTH_MAX = 8 * 1024;

/** A personal worker's description is in every list of nodes, and on other users' terminals. */
function isPlausible({ labels, drivers, version }: RegisterNode): boolean {
  const text = [version, ...drivers, ...Object.entries(labels).flat()].join(" ");
  return text.length <= DESCRIPTION_LENGTH_MAX && !/\p{Cc}/u.test(text);
}

/** Only the member table grants the server role, because a server may forward any user's calls. */
function mayHaveRoles({ replica }: ApiContext, { nodeId, roles }: RegisterNode): boolean {
  if (!roles.includes("server")) return true;
  return replica.view.nodes.get(nodeId)?.roles.includes("server") ?? false;
}

const rejectServer = (nodeId: NodeId): Result<never, NlError> =>
  failWith(
    "forbidden",
    `node ${nodeId} is not a server of this cluster`,
    "add a server with nl cluster join",
  );

/** The codec throws on an unknown enum value, which here means a node of another version. */
export function readWire<T>(read: () => T): Result<T, NlError> {
  try {
    return ok(read());
  } catch (error) {
    return failWith(
      "invalid_argument",
      `invalid request: ${String(error)}`,
      "run the same version of nl on this node as on the cluster",
    );
  }
}

export const isSelf = (caller: Caller, nodeId: string): boolean =>
  caller.principal.kind === "node" && caller.principal.nodeId === nodeId;

export const rejectOther = (caller: Caller): Result<never, NlError> =>
  failWith(
    "forbidden",
    `${authorOf(caller.principal)} cannot act on behalf of another node`,
    "each node must use the certificate that was issued for it",
  );
