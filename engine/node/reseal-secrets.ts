import { err, ok, type Result } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import { CALLER_ENV_LEVEL } from "../model/feature-level.ts";
import { keysIn } from "../security/certificates/certificate-files.ts";
import {
  decodeSealingKey,
  deriveSealingKey,
  encodeSealingKey,
  keyName,
  type SealingKey,
  seal,
  unseal,
} from "../security/secrets/sealing.ts";
import type { ClusterState } from "../state/create-state.ts";
import { RETIRED_KEY } from "../state/secrets/retired-key.ts";
import { SECRET, type Secret } from "../state/secrets/secret.ts";

/**
 * Re-encrypts the secrets of a saved state for a new cluster. Without the old cluster's CA key
 * they cannot be decrypted, so they are dropped and must be set again.
 */
export function resealSecrets(
  state: ClusterState,
  oldKeyPem: string | null,
  to: SealingKey,
): Result<void, NlError> {
  const secrets = state.table(SECRET);
  const known = [...secrets.values()];
  if (oldKeyPem === null) {
    for (const { id } of known) secrets.remove(id);
    for (const id of [...state.records(RETIRED_KEY).keys()]) state.table(RETIRED_KEY).remove(id);
    return ok(undefined);
  }
  const keys = keysIn(oldKeyPem).flatMap((pem) => deriveSealingKey(pem, state.clusterId) ?? []);
  const [newest] = keys;
  if (newest === undefined) return err(rejection("this is not the private key of a CA"));
  for (const secret of known) {
    const from = keys.find(({ id }) => id === secret.sealedBy) ?? newest;
    const resealed = reseal(secret, from, to);
    if (!resealed.ok) return err(rejection(resealed.error));
    secrets.put(resealed.value);
  }
  if (state.featureLevel >= CALLER_ENV_LEVEL) retireOldKeys(state, keys, to);
  return ok(undefined);
}

/** The environments of the saved jobs stay encrypted with the keys of the old cluster. */
function retireOldKeys(state: ClusterState, keys: readonly SealingKey[], to: SealingKey): void {
  const table = state.table(RETIRED_KEY);
  const earlier = [...table.values()].flatMap((record) => {
    const from = keys.find(({ id }) => id === record.sealedBy);
    const opened = from && unseal(from, keyName(record.id), record);
    return opened?.ok ? decodeSealingKey(record.id, opened.value) : [];
  });
  for (const key of [...earlier, ...keys]) {
    table.put({ id: key.id, ...seal(to, keyName(key.id), encodeSealingKey(key)) });
  }
}

function reseal(secret: Secret, from: SealingKey, to: SealingKey): Result<Secret, string> {
  const opened = unseal(from, secret.id, secret);
  return opened.ok ? ok({ ...secret, ...seal(to, secret.id, opened.value) }) : opened;
}

const rejection = (why: string): NlError =>
  nlError(
    "refused",
    why,
    "use certs/ca-key.pem of an old server, copied after the snapshot was saved",
  );
