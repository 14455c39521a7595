import { ok, type Result } from "../../lib/result.ts";
import { failWith, type NlError, nlError } from "../../model/error-code.ts";
import { secretsOfTarget } from "../../model/job-spec.ts";
import { roleOfUser } from "../../state/access/role-of-user.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { NODE_RECEIVER } from "../../state/events/node-receiver.ts";
import { DEFAULT_RECEIVERS } from "../../state/notifications/default-receivers.ts";
import { SECRET, type Secret } from "../../state/secrets/secret.ts";
import { isOwner, ownerName } from "../access/as-owner.ts";
import { validityOf } from "../access/validity.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";

/** All users share the names of secrets, so taking a name first must give nothing away. */

/** The value of a secret starts, reaches or reports later jobs, so a removal does not free the name. */
export function rejectReservedName(
  view: ClusterView,
  caller: Caller,
  name: string,
): NlError | null {
  const known = view.records(SECRET).get(name);
  if (known !== undefined && isOwner(caller, known)) return null;
  const use = secretUses(view).find((one) => !isOwner(caller, one) && one.names.includes(name));
  if (use === undefined) return null;
  return nlError(
    "forbidden",
    `secret ${name} is used by ${use.subject}, which belongs to ${ownerName(use)}`,
    "use another name, or have an administrator set it",
  );
}

/** Describes the schedules and receivers that name a secret. */
export function usesOfSecret(view: ClusterView, name: string): string[] {
  const uses = secretUses(view).filter(({ names }) => names.includes(name));
  return [...new Set(uses.map(({ subject }) => subject))];
}

type SecretUse = Record<"subject" | "principal", string> & { readonly names: readonly string[] };

function* secretUses(view: ClusterView): Generator<SecretUse> {
  for (const { id, principal, webhook, jobs } of view.upward.schedules(view).values()) {
    const names = jobs.flatMap(({ secrets }) => secrets).concat(webhook?.secret ?? []);
    yield { subject: `schedule ${id}`, principal, names };
  }
  for (const { id: principal, receivers } of view.records(DEFAULT_RECEIVERS).values()) {
    yield { subject: "a default receiver", principal, names: receivers.flatMap(secretsOfTarget) };
  }
  for (const { principal, ...target } of view.records(NODE_RECEIVER).values()) {
    yield { subject: "the receiver of node alerts", principal, names: secretsOfTarget(target) };
  }
}

/**
 * The users to propose for an administrator who lists none. An empty list keeps those that the
 * secret has at apply, so it is returned only if no ordinary user can change them until then.
 */
export function defaultAdminUsers(
  context: ApiContext,
  caller: Caller,
  name: string,
): Result<readonly string[], NlError> {
  const known = context.replica.view.records(SECRET).get(name);
  const self = ownerName({ principal: authorOf(caller.principal) });
  if (known === undefined) return ok([self]);
  const isTrusted = known.isSetByAdmin ?? (isOwner(caller, known) || hasAdminOwner(context, known));
  if (isTrusted) return ok([]);
  if (known.users.every((user) => user === self)) return ok(known.users);
  const command = `nl secret set ${name} --users`;
  return failWith(
    "refused",
    `secret ${name} was set by ${ownerName(known)}, so an administrator's new value must list the users who may read it`,
    `only you: ${command} ${self}; as before: ${command} ${known.users.join(",")}`,
  );
}

/** For a secret that does not record the role that it was set with. */
function hasAdminOwner(context: ApiContext, secret: Secret): boolean {
  return roleOfUser(context.replica.view, ownerName(secret), validityOf(context)) === "admin";
}
