import { err, ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";
import type { TransferOutcome } from "../../replica/replica.ts";
import { isName } from "../../security/identity.ts";
import type { NodeRecord } from "../../state/cluster-state.ts";
import { unknownNode } from "../../state/nodes/rejection.ts";
import type { Handler } from "../operations/handler.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { noLeader } from "../pipeline/errors.ts";

/** Runs on the leader. */
export const transferLeader: Handler<"transferLeader"> = async (context, _caller, request) => {
  const target = request.to === "" ? mostCaughtUp(context) : named(context, request.to);
  if (!target.ok) return target;
  const { id: nodeId, peerId, rpcAddress: address } = target.value;
  if (nodeId === context.nodeId) {
    return failWith("wrong_state", `node ${nodeId} is already the leader`, "choose another node");
  }
  return new Promise((resolve) => {
    context.leaderLink.greet({ nodeId, address }, () =>
      context.replica.transferLeader(peerId, (done) => {
        if (done.ok) resolve(ok({ leaderId: nodeId, term: done.value }));
        else resolve(err(done.error === "not-leader" ? noLeader() : failed(nodeId, done.error)));
      }),
    );
  });
};

function named(context: ApiContext, to: string): Result<NodeRecord, NlError> {
  const node = isName(to) ? context.replica.view.nodes.get(to as NodeId) : undefined;
  if (node === undefined) return err(unknownNode(to.replaceAll(/[^\w.-]/g, "?")));
  const { conf } = context.replica.status().raft;
  if (conf.voters.includes(node.peerId)) return ok(node);
  return failWith(
    "wrong_state",
    `node ${to} is not a voter`,
    "leadership can be transferred only to a voting server",
  );
}

/** Skips draining nodes, which would immediately transfer leadership again. */
function mostCaughtUp({ replica }: ApiContext): Result<NodeRecord, NlError> {
  const nodes = [...replica.view.nodes.values()].filter(({ drain }) => drain === null);
  for (const peerId of replica.successors()) {
    const node = nodes.find((one) => one.peerId === peerId);
    if (node !== undefined) return ok(node);
  }
  return failWith(
    "transfer_failed",
    "all other voting servers are disconnected or draining",
    "nl status shows the peers",
  );
}

function failed(nodeId: NodeId, outcome: TransferOutcome): NlError {
  switch (outcome) {
    case "target-behind":
      return transferFailed(`node ${nodeId} did not catch up in time`);
    case "timed-out":
      return transferFailed(`node ${nodeId} did not take over in time`);
    case "lost-leadership":
      return transferFailed("another node became the leader during the transfer");
    case "done":
      return transferFailed("the leader changed before the transfer was confirmed");
  }
}

const transferFailed = (message: string): NlError =>
  nlError("transfer_failed", message, "check the leader with nl status, then try again");
