import { type NlError, nlError } from "../../model/error-code.ts";
import { USER_LIMITS } from "../../model/users/user-limits.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { CommandBody } from "../../state/command.ts";
import { SECRET } from "../../state/secrets/secret.ts";
import type { Shared } from "../../state/stored-owner.ts";
import { TEMPLATE } from "../../state/templates/template.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";

type Table = {
  readonly noun: string;
  readonly limit: number;
  readonly records: (view: ClusterView) => ReadonlyMap<string, Shared>;
};

/** Keyed by the command that adds a record to the table. */
const TABLES = {
  "set-secret": {
    noun: "secret",
    limit: USER_LIMITS.secrets,
    records: (view) => view.records(SECRET),
  },
  "put-schedule": {
    noun: "schedule",
    limit: USER_LIMITS.schedules,
    records: (view) => view.upward.schedules(view),
  },
  "put-template": {
    noun: "template",
    limit: USER_LIMITS.templates,
    records: (view) => view.records(TEMPLATE),
  },
} as const satisfies Partial<Record<CommandBody["kind"], Table>>;

type Addition = {
  readonly kind: keyof typeof TABLES;
  readonly name: string;
  readonly takeOver?: boolean | undefined;
};

/**
 * Administrators are exempt: they can remove anyone's records, so a limit would protect nothing.
 */
export const hasLimits = ({ principal }: Caller): boolean =>
  principal.kind === "user" && principal.role !== "admin";

export const isAddition = (body: CommandBody): body is CommandBody & Addition =>
  Object.hasOwn(TABLES, body.kind);

/** Null if the record exists and keeps its owner, or the caller is below the limit. */
export function rejectOverLimit(
  view: ClusterView,
  caller: Caller,
  { kind, name, takeOver = false }: Addition,
): NlError | null {
  const { noun, limit, records }: Table = TABLES[kind];
  if (!hasLimits(caller) || (records(view).has(name) && !takeOver)) return null;
  const actor = { principal: authorOf(caller.principal) };
  // NAME@VERSION is an earlier version of a template.
  const own = [...records(view)].filter(
    ([id, one]) => !id.includes("@") && mayAccess(actor, { principal: one.owner ?? one.principal }),
  );
  if (own.length < limit || own.some(([id]) => id === name)) return null;
  return nlError(
    "refused",
    `cannot create ${noun} ${name}: you have ${own.length} ${noun}s, and the limit per user is ${limit}`,
    `remove one that you no longer need: nl ${noun} rm NAME`,
  );
}
