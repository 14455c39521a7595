import { FORMER_ADMIN_LEVEL } from "../../model/feature-level.ts";
import { number, type RecordOf, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/**
 * A user whose administrator's credentials were revoked. It outlasts their records, which are deleted
 * when they expire. It is not part of the user's record, because that admits users of single sign-on.
 */
export type FormerAdmin = RecordOf<typeof FIELDS>;

const FIELDS = {
  /** The user's name. */
  id: word(),
  /** The expiry of her last administrator's credential that was not revoked, or 0. */
  endsAt: number(),
};

export const FORMER_ADMIN = recordKind<FormerAdmin>({
  name: "former-admin",
  number: 22,
  level: FORMER_ADMIN_LEVEL,
  deletion: "by-command",
  isRestored: false,
  fields: FIELDS,
});
