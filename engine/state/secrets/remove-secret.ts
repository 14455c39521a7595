import { mayAccess } from "../../security/ownership.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { SECRET } from "./secret.ts";

type RemoveSecret = {
  readonly kind: "remove-secret";
  readonly name: string;
  readonly mayChangeAny: boolean;
};

export const REMOVE_SECRET: LogCommand<RemoveSecret, "removeSecret"> = {
  kind: "remove-secret",
  level: 2,
  describe: ({ name }) => `remove secret ${name}`,
  apply: applyRemoveSecret,
};

/** Running tasks keep the value; tasks that start later do not get it. */
function applyRemoveSecret(applying: Applying, command: RemoveSecret): Outcome {
  const { name } = command;
  const known = applying.state.records(SECRET).get(name);
  if (known === undefined) return applying.reject({ kind: "unknown-secret", name });
  if (!mayAccess({ principal: applying.principal, anyOwner: command.mayChangeAny }, known)) {
    return applying.reject({ kind: "not-your-secret", name });
  }
  applying.remove(SECRET, name);
  return applying.done();
}
