import { unreachable } from "../lib/assert.ts";
import { err, ok } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import type { Index, NodeId } from "../model/ids.ts";
import type { Done } from "../platform/completion.ts";
import type { ProposeFailure, Replica } from "../replica/replica.ts";
import type { Rejection } from "../state/command.ts";
import { rejectionError } from "../state/rejection-table.ts";

/** The error for an executor whose report or registration did not enter the log. */
export function proposeError(failure: ProposeFailure): NlError {
  switch (failure.kind) {
    case "not-leader":
    case "transferring":
    case "dropped":
    case "stopped":
      return nlError("no_leader", "this node is no longer the leader", "retry on the new leader");
    case "overloaded":
      return nlError("overloaded", "the log has reached its size limit", "try again", 100);
    case "too-large":
      return nlError("too_large", "the entry is larger than 512 KiB", "send a smaller request");
    case "indefinite":
      return nlError("indefinite", "the outcome is unknown", "it is safe to retry");
    default:
      return unreachable(failure);
  }
}

/** Converts the result of a proposed registration into the response to the node. */
export function registrationResponse(
  nodeId: NodeId,
  done: Done<Index, NlError>,
): Parameters<Replica["propose"]>[1] {
  return (proposed) => {
    if (!proposed.ok) return done(err(proposeError(proposed.error)));
    const { outcomes, index } = proposed.value;
    const [outcome] = outcomes;
    done(
      outcome?.kind === "refused" ? err(registrationError(nodeId, outcome.rejection)) : ok(index),
    );
  };
}

/** Why the state machine rejected a registration, and what the operator can do. */
function registrationError(nodeId: NodeId, rejection: Rejection): NlError {
  const sentence = `node ${nodeId} cannot register`;
  switch (rejection.kind) {
    case "wrong-store":
      return nlError(
        "refused",
        `${sentence}: this name is registered with another data directory`,
        "a wiped or copied node must join again with a new ID",
      );
    case "feature-level":
      return nlError(
        "refused",
        `${sentence}: the cluster runs at feature level ${rejection.featureLevel}`,
        "upgrade this node to the version of the cluster",
      );
    case "host-taken":
      return rejectionError(rejection);
    default:
      return nlError("refused", `${sentence}: ${rejection.kind}`);
  }
}
