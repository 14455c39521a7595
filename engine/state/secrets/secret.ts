import { V1_LEVEL } from "../../model/feature-level.ts";
import type { Index, UnixMillis } from "../../model/ids.ts";
import { flag, list, number, omittable, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** An encrypted value for jobs. Nothing in `engine/state` can decrypt it. */
export type Secret = {
  /** Its name. */
  readonly id: string;
  /** Base64. */
  readonly sealed: string;
  /** The fingerprint of the CA key that it was encrypted with. */
  readonly sealedBy: string;
  /** The users whose jobs may use it. */
  readonly users: readonly string[];
  /** The index of the entry that set `users`. */
  readonly usersSince: Index;
  readonly updatedAt: UnixMillis;
  /** The owner: the principal that set it last. */
  readonly principal: string;
  /** The last few values of `updatedAt` before the current one, oldest first. */
  readonly earlierUpdates?: readonly UnixMillis[] | undefined;
  /** Whether the owner set it with the admin role. Unknown if that was below `V1_LEVEL`. */
  readonly isSetByAdmin?: boolean | undefined;
};

export const SECRET = recordKind<Secret>({
  name: "secret",
  number: 16,
  level: 2,
  deletion: "by-command",
  isRestored: true,
  fields: {
    id: text(),
    sealed: text(),
    sealedBy: word(),
    users: list(word()),
    usersSince: number(),
    updatedAt: number(),
    principal: word(),
    earlierUpdates: omittable(V1_LEVEL, list(number<UnixMillis>())),
    isSetByAdmin: omittable(V1_LEVEL, flag()),
  },
});

export const isUserOf = ({ users }: Secret, principal: string): boolean =>
  users.some((name) => principal === `user/${name}`);

/** Whether it is known to have been set after `from`, and not after `to`. */
export const wasSetBetween = (secret: Secret, from: number, to: number): boolean =>
  [...(secret.earlierUpdates ?? []), secret.updatedAt].some((at) => at > from && at <= to);
