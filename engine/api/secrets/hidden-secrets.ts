import { err, ok, type Result } from "../../lib/result.ts";
import { type NlError, nlError } from "../../model/error-code.ts";
import { SecretFinder } from "../../model/secrets/secret-finder.ts";
import type { Attempt, ClusterView, Job } from "../../state/cluster-state.ts";
import { isUserOf, SECRET, type Secret } from "../../state/secrets/secret.ts";
import { type ReceivedSecret, receivedSecrets } from "../../state/tasks/received-secrets.ts";
import { isOwner } from "../access/as-owner.ts";
import { authorOf, type Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { mayUseAll } from "./secrets.ts";

/** Decides which secrets a reader must not learn from what a job has written (ADR-0193). */

/** The secrets that the job may have written, and that the caller may not use. */
export function hiddenSecrets(
  { view, caller }: { readonly view: ClusterView; readonly caller: Caller },
  job: Job,
  attempt?: Attempt,
): ReceivedSecret[] {
  if (mayUseAll(caller)) return [];
  // The owner could pass on only what her own jobs were allowed to receive.
  const isHers = isOwner(caller, job);
  return receivedSecrets(view, job, { isDirectOnly: isHers, attempt }).filter(
    ({ name, isSameRecord }) => {
      const secret = view.records(SECRET).get(name);
      // Anyone can take the name of a removed secret, so its present users say nothing.
      return secret === undefined || !isSameRecord ? !isHers : !mayKnow(caller, secret);
    },
  );
}

export const mayKnow = (caller: Caller, secret: Secret): boolean =>
  mayUseAll(caller) || isOwner(caller, secret) || isUserOf(secret, authorOf(caller.principal));

/** Null if there is nothing to mask. Fails if a value is unknown, because it could be anywhere. */
export async function finderFor(
  { vault }: Pick<ApiContext, "vault">,
  hidden: readonly Pick<ReceivedSecret, "name" | "current">[],
): Promise<Result<SecretFinder | null, NlError>> {
  const values = new Map<string, Uint8Array>();
  for (const { name, current } of hidden) {
    if (current === null) return err(unknownValue(name));
    if (values.has(name)) continue;
    const opened = await vault.open(name, current);
    if (!opened.ok) return err(unknownValue(name));
    values.set(name, opened.value);
  }
  return ok(values.size === 0 ? null : new SecretFinder([...values.values()]));
}

const unknownValue = (name: string): NlError =>
  nlError(
    "forbidden",
    `the job may have written an earlier value of secret ${name}, which nl can no longer mask`,
    "a user of that secret or an administrator can read it",
  );
