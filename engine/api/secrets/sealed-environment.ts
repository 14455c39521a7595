import { ok, type Result } from "../../lib/result.ts";
import type { NlError } from "../../model/error-code.ts";
import { CALLER_ENV_LEVEL } from "../../model/feature-level.ts";
import {
  decodeSealingKey,
  encodeSealingKey,
  keyName,
  type SealingKey,
  unseal,
} from "../../security/secrets/sealing.ts";
import type { Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import { RETIRED_KEY } from "../../state/secrets/retired-key.ts";
import type { Caller } from "../pipeline/caller.ts";
import type { ApiContext } from "../pipeline/context.ts";
import { proposeOne } from "../pipeline/propose.ts";

type Keys = Pick<ApiContext, "replica" | "vault">;

/** Binds the ciphertext to its owner, so that it is useless in the job of another user. */
const nameFor = (principal: string): string => `environment of ${principal}`;

/** Returns the stored form of `callerEnv`. */
export async function sealEnvironment(
  { vault }: Keys,
  principal: string,
  entries: Uint8Array,
): Promise<Result<string, NlError>> {
  const sealed = await vault.seal(nameFor(principal), entries);
  return sealed.ok ? ok(`${sealed.value.sealedBy} ${sealed.value.sealed}`) : sealed;
}

/** Null if the cluster lacks the key, as after a restore without it. */
export async function openEnvironment(keys: Keys, job: Job): Promise<Uint8Array | null> {
  const [sealedBy = "", sealed = ""] = specOf(job.spec).callerEnv?.split(" ") ?? [];
  const name = nameFor(job.principal);
  const retired = await retiredKey(keys, sealedBy);
  const opened = retired
    ? unseal(retired, name, { sealed, sealedBy })
    : await keys.vault.open(name, { sealed, sealedBy });
  return opened.ok ? opened.value : null;
}

/** Encrypts every earlier key with the newest one, before a rotation drops the old CA. */
export async function retireKeys(
  context: ApiContext,
  caller: Caller,
): Promise<Result<void, NlError>> {
  const { replica, vault } = context;
  if (replica.view.featureLevel < CALLER_ENV_LEVEL) return ok(undefined);
  const ids = [...replica.view.records(RETIRED_KEY).keys()];
  const retired = await Promise.all(ids.map((id) => retiredKey(context, id)));
  for (const key of [...retired.filter((one) => one !== null), ...(await vault.earlierKeys())]) {
    const sealed = await vault.seal(keyName(key.id), encodeSealingKey(key));
    if (!sealed.ok) return sealed;
    const done = await proposeOne(context, caller, {
      body: { kind: "retire-key", id: key.id, ...sealed.value },
      subject: "re-encrypting the key of an earlier CA",
    });
    if (!done.ok) return done;
  }
  return ok(undefined);
}

async function retiredKey({ replica, vault }: Keys, id: string): Promise<SealingKey | null> {
  const record = replica.view.records(RETIRED_KEY).get(id);
  const opened = record && (await vault.open(keyName(id), record));
  return opened?.ok ? decodeSealingKey(id, opened.value) : null;
}
