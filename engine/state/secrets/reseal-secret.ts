import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { SECRET } from "./secret.ts";

type ResealSecret = {
  readonly kind: "reseal-secret";
  readonly name: string;
  readonly sealed: string;
  readonly sealedBy: string;
  /** The ciphertext to replace, so that a value set in the meantime is not overwritten. */
  readonly was: string;
};

export const RESEAL_SECRET: LogCommand<ResealSecret, "resealSecret"> = {
  kind: "reseal-secret",
  level: 3,
  describe: ({ name }) => `re-encrypt secret ${name}`,
  apply: applyResealSecret,
};

/** Re-encrypts the value. The owner and users do not change. */
function applyResealSecret(applying: Applying, command: ResealSecret): Outcome {
  const { name, sealed, sealedBy, was } = command;
  const known = applying.state.records(SECRET).get(name);
  if (known?.sealed === was) applying.put(SECRET, { ...known, sealed, sealedBy });
  return applying.done();
}
