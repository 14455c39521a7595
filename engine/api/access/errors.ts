import { unreachable } from "../../lib/assert.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Rejection } from "../../state/command.ts";
import { FLOWS_LEVEL } from "../../state/feature-level.ts";

/** Rejections that concern users and their credentials. */
export type AccessRejection = Extract<
  Rejection,
  {
    kind:
      | "unknown-user"
      | "too-many-users"
      | "too-many-credentials"
      | "not-an-admin"
      | "last-admin";
  }
>;

export function accessRejection(rejection: AccessRejection): NlError {
  switch (rejection.kind) {
    case "unknown-user": {
      const sentence = `user ${rejection.name} not found`;
      return nlError("not_found", sentence, "list users with nl user ls");
    }
    case "too-many-users":
      return nlError(
        "refused",
        `the cluster has reached its limit of ${rejection.limit} users`,
        "remove a user first: nl user rm NAME",
      );
    case "too-many-credentials":
      return nlError(
        "refused",
        `the cluster has reached its limit of ${rejection.limit} tokens and certificates`,
        "they count until they expire: use shorter lifetimes",
      );
    case "not-an-admin":
      return nlError("forbidden", `${rejection.name} is no longer an administrator`, "nl whoami");
    case "last-admin":
      return nlError(
        "refused",
        `${rejection.name} may be the last administrator, so this change could not be undone`,
        "add another administrator first: nl user set NAME --role admin",
      );
    default:
      return unreachable(rejection);
  }
}

/** Null if the cluster has reached the feature level that `what` requires. */
export function needsLevel(
  { featureLevel }: ClusterView,
  what: string,
  { level }: { readonly level: number } = { level: FLOWS_LEVEL },
): NlError | null {
  if (featureLevel >= level) return null;
  return nlError(
    "refused",
    `${what} requires feature level ${level}, but the cluster is at level ${featureLevel}`,
    "upgrade every node: nl help upgrades",
  );
}
