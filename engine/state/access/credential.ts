import type { UnixMillis } from "../../model/ids.ts";
import { choice, flag, number, text, word } from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";
import type { UserRole } from "./user.ts";

/** A token or a certificate that was given out, or that is worth nothing any more. Never itself. */
export type CredentialRecord = {
  /** `token/ID`, `certificate/SERIAL`, or `session/ID` after a logout. */
  readonly id: string;
  /** Empty, as its role: it was revoked, and nobody knows here whom it names. */
  readonly user: string;
  readonly role: UserRole | "";
  readonly note: string;
  readonly createdAt: UnixMillis;
  /** The record goes then. */
  readonly expiresAt: UnixMillis;
  readonly revoked: boolean;
  /** Who made it, or has revoked it. */
  readonly principal: string;
};

export const CREDENTIAL = recordKind<CredentialRecord>({
  name: "credential",
  number: 21,
  level: 2,
  goes: "by-command",
  isRestored: false,
  fields: {
    id: text(),
    user: word(),
    role: choice({ "": 0, admin: 1, operator: 2, submitter: 3, viewer: 4 }),
    note: text(),
    createdAt: number(),
    expiresAt: number(),
    revoked: flag(),
    principal: word(),
  },
});
