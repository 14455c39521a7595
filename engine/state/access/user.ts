import type { UnixMillis } from "../../model/ids.ts";
import { choice, flag, number, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";

export const USER_ROLES = ["admin", "operator", "submitter", "viewer"] as const;
export type UserRole = (typeof USER_ROLES)[number];

/** What the cluster itself says of somebody, whatever their certificates say. */
export type UserRecord = {
  /** The name. */
  readonly id: string;
  /** Empty: the role of what they show holds. */
  readonly role: UserRole | "";
  readonly disabled: boolean;
  readonly updatedAt: UnixMillis;
  readonly principal: string;
};

/** A restored snapshot founds another cluster, with a CA and people of its own. */
export const USER = recordKind<UserRecord>({
  name: "user",
  number: 20,
  level: 2,
  goes: "by-command",
  isRestored: false,
  fields: {
    id: word(),
    role: choice({ "": 0, admin: 1, operator: 2, submitter: 3, viewer: 4 }),
    disabled: flag(),
    updatedAt: number(),
    principal: word(),
  },
});
