import { err, ok, type Result } from "../lib/result.ts";
import { type NlError, nlError } from "../model/error-code.ts";
import { keysIn } from "../security/certificates/certificate-files.ts";
import { deriveSealingKey, type SealingKey, seal, unseal } from "../security/secrets/sealing.ts";
import type { ClusterState } from "../state/create-state.ts";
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
  return ok(undefined);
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
