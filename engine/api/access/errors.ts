import { unreachable } from "../../lib/assert.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { Rejection } from "../../state/command.ts";
import { FLOWS_LEVEL } from "../../state/feature-level.ts";

/** What concerns users, and what they show. */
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
      const sentence = `the cluster has no record of user ${rejection.name}`;
      return nlError("not_found", sentence, "nl user ls lists those that it has");
    }
    case "too-many-users":
      return nlError(
        "refused",
        `the cluster keeps its limit of ${rejection.limit} users`,
        "nl user rm NAME makes room",
      );
    case "too-many-credentials":
      return nlError(
        "refused",
        `the cluster keeps its limit of ${rejection.limit} tokens and certificates`,
        "they are forgotten when they expire: give them less time",
      );
    case "not-an-admin":
      return nlError("forbidden", `${rejection.name} is no administrator any more`, "nl whoami");
    case "last-admin":
      return nlError(
        "refused",
        `nobody is known here who could undo this: ${rejection.name} may be the last administrator`,
        "make another one first: nl user set NAME --role admin",
      );
    default:
      return unreachable(rejection);
  }
}

/** Null when the cluster has reached the level that brought something. */
export function needsLevel(
  { featureLevel }: ClusterView,
  what: string,
  { level }: { readonly level: number } = { level: FLOWS_LEVEL },
): NlError | null {
  if (featureLevel >= level) return null;
  return nlError(
    "refused",
    `${what}: feature level ${level} is needed, and this cluster runs at level ${featureLevel}`,
    "upgrade every node: nl help upgrades",
  );
}
