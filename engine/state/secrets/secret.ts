import { V1_LEVEL } from "../../model/feature-level.ts";
import type { Index, UnixMillis } from "../../model/ids.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { flag, list, number, omittable, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** An encrypted value for jobs. Nothing in `engine/state` can decrypt it. */
export type Secret = RecordOf<typeof FIELDS>;

const FIELDS = {
  /** Its name. */
  id: text(),
  /** Base64. */
  sealed: text(),
  /** The fingerprint of the CA key that it was encrypted with. */
  sealedBy: word(),
  /** The users whose jobs may use it. */
  users: list(word()),
  /** The index of the entry that set `users`. */
  usersSince: number<Index>(),
  updatedAt: number<UnixMillis>(),
  /** The owner: the principal that set it last. */
  principal: word(),
  /** The last few values of `updatedAt` before the current one, oldest first. */
  earlierUpdates: omittable(V1_LEVEL, list(number<UnixMillis>())),
  /** Whether the owner set it with the admin role. Unknown if that was below `V1_LEVEL`. */
  isSetByAdmin: omittable(V1_LEVEL, flag()),
};

export const SECRET = recordKind<Secret>({
  name: "secret",
  number: 16,
  level: 2,
  deletion: "by-command",
  isRestored: true,
  fields: FIELDS,
});

export const isUserOf = ({ users }: Secret, principal: string): boolean =>
  users.some((name) => principal === `user/${name}`);

/** Whether it is known to have been set after `from`, and not after `to`. */
export const wasSetBetween = (secret: Secret, from: number, to: number): boolean =>
  [...(secret.earlierUpdates ?? []), secret.updatedAt].some((at) => at > from && at <= to);
