import type { UnixMillis } from "../../model/ids.ts";
import type { RecordOf } from "../store/record-fields.ts";
import { choice, flag, number, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

/** The cluster's record of a user. It overrides the role in the user's credentials. */
export type UserRecord = RecordOf<typeof FIELDS>;

const FIELDS = {
  /** The name. */
  id: word(),
  /** Empty: the role in the presented credential applies. */
  role: choice({ "": 0, admin: 1, operator: 2, submitter: 3, viewer: 4 }),
  disabled: flag(),
  updatedAt: number<UnixMillis>(),
  principal: word(),
};

/** Not restored: a restored snapshot starts a new cluster with its own CA and users. */
export const USER = recordKind<UserRecord>({
  name: "user",
  number: 20,
  level: 2,
  deletion: "by-command",
  isRestored: false,
  fields: FIELDS,
});
