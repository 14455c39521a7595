import type { Index, UnixMillis } from "../../model/ids.ts";
import { list, number, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** A value that jobs are trusted with. Here it is sealed: nothing in this directory can read it. */
export type Secret = {
  /** Its name. */
  readonly id: string;
  /** Base64. */
  readonly sealed: string;
  /** The fingerprint of the CA's key that it was sealed with. */
  readonly sealedBy: string;
  /** Whose jobs may have it. */
  readonly users: readonly string[];
  /** The entry that named these users. */
  readonly usersSince: Index;
  readonly updatedAt: UnixMillis;
  /** Who set it last: it is theirs. */
  readonly principal: string;
};

export const SECRET = recordKind<Secret>({
  name: "secret",
  number: 16,
  level: 2,
  goes: "by-command",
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
