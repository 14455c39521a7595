import type { Applying } from "../applying.ts";
import type { CommandBody, Outcome } from "../command.ts";
import { SECRET } from "./secret.ts";

type ResealSecret = Extract<CommandBody, { kind: "reseal-secret" }>;

/** Nothing but the seal changes: it stays the secret of who has set it. */
export function applyResealSecret(applying: Applying, command: ResealSecret): Outcome {
  const { name, sealed, sealedBy, was } = command;
  const known = applying.state.records(SECRET).get(name);
  if (known?.sealed === was) applying.put(SECRET, { ...known, sealed, sealedBy });
  return applying.done();
}
