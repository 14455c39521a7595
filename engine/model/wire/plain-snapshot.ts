import { type NlError, nlError } from "../error-code.ts";

/** Only the CA key decrypts the secrets of a plain snapshot, and that is lost with the servers. */
export const SNAPSHOT_LACKS_SECRETS: NlError = nlError(
  "refused",
  "the cluster has secrets, which a plain snapshot does not restore",
  "save a complete backup with --passphrase-file or --recipient, or add --no-secrets (in the API: noSecrets)",
);
