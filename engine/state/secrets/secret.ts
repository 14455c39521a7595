import type { Index, UnixMillis } from "../../model/ids.ts";
import { list, number, text, word } from "../store/record-fields.ts";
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
  },
});

export const isUserOf = ({ users }: Secret, principal: string): boolean =>
  users.some((name) => principal === `user/${name}`);
