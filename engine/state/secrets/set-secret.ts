import { V1_LEVEL } from "../../model/feature-level.ts";
import { mayAccess } from "../../security/ownership.ts";
import type { Applying } from "../applying.ts";
import type { Outcome } from "../command.ts";
import type { LogCommand } from "../log-command.ts";
import { SECRET } from "./secret.ts";

type SetSecret = {
  readonly kind: "set-secret";
  readonly name: string;
  /** Encrypted (see `secret.ts`): the plaintext never enters the log. */
  readonly sealed: string;
  readonly sealedBy: string;
  /** Empty keeps the current users. For a new secret it means the caller alone. */
  readonly users: readonly string[];
  readonly mayChangeAny: boolean;
};

export const SET_SECRET: LogCommand<SetSecret, "setSecret"> = {
  kind: "set-secret",
  wireCase: "setSecret",
  level: 2,
  describe: ({ name }) => `set secret ${name}`,
  apply: applySetSecret,
};

const SECRETS_MAX = 1_000;
const EARLIER_UPDATES_MAX = 16;

/** A new value keeps the current users, unless the command lists others. */
function applySetSecret(applying: Applying, command: SetSecret): Outcome {
  const { state, at, index, principal } = applying;
  const { name, sealed, sealedBy } = command;
  const secrets = state.records(SECRET);
  const known = secrets.get(name);
  if (known === undefined && secrets.size >= SECRETS_MAX) {
    return { kind: "refused", rejection: { kind: "too-many-secrets", limit: SECRETS_MAX } };
  }
  if (known !== undefined && !mayAccess({ principal, anyOwner: command.mayChangeAny }, known)) {
    return { kind: "refused", rejection: { kind: "not-your-secret", name } };
  }
  const before = known?.users ?? [principal.replace(/^user\//, "")];
  const users = command.users.length > 0 ? command.users : before;
  const isSame = known !== undefined && users.join(" ") === known.users.join(" ");
  const hasHistory = known !== undefined && state.featureLevel >= V1_LEVEL;
  const updates = hasHistory ? [...(known.earlierUpdates ?? []), known.updatedAt] : undefined;
  applying.put(SECRET, {
    id: name,
    sealed,
    sealedBy,
    users,
    principal,
    usersSince: isSame ? known.usersSince : index,
    updatedAt: at,
    earlierUpdates: updates?.slice(-EARLIER_UPDATES_MAX),
    isSetByAdmin: state.featureLevel >= V1_LEVEL ? command.mayChangeAny : undefined,
  });
  return applying.done(known !== undefined);
}
