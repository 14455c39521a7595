import { limitReached, nlError } from "../../model/error-code.ts";
import type { NodeId } from "../../model/ids.ts";

type OnNode = { readonly nodeId: NodeId };

const TOKEN_ERRORS = {
  unknown: "unknown join token",
  // A wrong secret looks like an unknown token, so that guessing reveals nothing.
  "wrong-secret": "unknown join token",
  expired: "this join token has expired",
  "used-up": "this join token has already been used",
  revoked: "this join token was revoked",
} as const;

export const CLUSTER_REJECTIONS = {
  leaving: ({ nodeId }: OnNode) =>
    nlError(
      "wrong_state",
      `node ${nodeId} is leaving the cluster, which cannot be undone`,
      "after it has left, it can join again under a new name: nl cluster join",
    ),
  "not-leaving": ({ nodeId }: OnNode) =>
    nlError("wrong_state", `node ${nodeId} is not leaving`, "nl cluster leave"),
  "still-working": ({ nodeId }: OnNode) =>
    nlError(
      "wrong_state",
      `jobs are still running on node ${nodeId}`,
      "wait for the drain to finish",
    ),
  "not-a-server": ({ nodeId }: OnNode) =>
    nlError(
      "wrong_state",
      `node ${nodeId} is a worker, not a member of the Raft group`,
      "list the servers with nl cluster members",
    ),
  "name-taken": ({ nodeId }: OnNode) =>
    nlError("refused", `node ${nodeId} already exists`, "choose another name"),
  "removed-node": ({ nodeId }: OnNode) =>
    nlError(
      "refused",
      `${nodeId} was removed from this cluster, and its name cannot be reused`,
      "join again with a new name and an empty data directory: nl cluster join",
    ),
  "too-many-tokens": limitReached("join tokens", "a token is deleted one week after it expires"),
  "too-many-workers": limitReached(
    "worker nodes",
    "find lost ones with nl node ls, and remove them: nl cluster leave NODE",
  ),
  "too-many-personal-workers": limitReached(
    "personal workers",
    "remove unused ones: nl cluster leave NODE",
  ),
  "too-many-own-workers": ({ limit }: { readonly limit: number }) =>
    nlError(
      "refused",
      `you have ${limit} personal workers, which is the limit per user`,
      "find them with nl node ls, and remove one: nl cluster leave NODE",
    ),
  "bad-token": ({ why }: { readonly why: keyof typeof TOKEN_ERRORS }) =>
    nlError("forbidden", TOKEN_ERRORS[why], "create a new token: nl cluster join"),
  "feature-level": ({ featureLevel }: { readonly featureLevel: number }) =>
    nlError(
      "refused",
      `the cluster is at feature level ${featureLevel}`,
      "run the same version of nl on this node as on the cluster",
    ),
};
