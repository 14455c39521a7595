import { mayAccess } from "../../security/ownership.ts";
import type { Applying } from "../applying.ts";
import type { CommandBody, Outcome } from "../command.ts";
import { SECRET } from "./secret.ts";

type RemoveSecret = Extract<CommandBody, { kind: "remove-secret" }>;

/** What runs keeps it; what starts later does not get it. */
export function applyRemoveSecret(applying: Applying, command: RemoveSecret): Outcome {
  const { name } = command;
  const known = applying.state.records(SECRET).get(name);
  if (known === undefined) return { kind: "refused", rejection: { kind: "unknown-secret", name } };
  if (!mayAccess({ principal: applying.principal, anyOwner: command.mayChangeAny }, known)) {
    return { kind: "refused", rejection: { kind: "not-your-secret", name } };
  }
  applying.remove(SECRET, name);
  return applying.done();
}
