import { TEAMS_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import {
  choice,
  flag,
  group,
  list,
  number,
  omittable,
  text,
  word,
} from "../store/record-fields.ts";
import { recordKind } from "../store/record-kind.ts";
import type { UserRole } from "./user.ts";

/** What ties a team's credential to one member. */
export type TeamMember = {
  readonly person: string;
  /** The credentials whose revocation ends this one. It expires no later than they do. */
  readonly parents: readonly string[];
};

/** Metadata of an issued or revoked token or certificate. Never contains the credential itself. */
export type CredentialRecord = {
  /** `token/ID`, `certificate/SERIAL`, or `session/ID` after a logout. */
  readonly id: string;
  /** Empty, like `role`, if the credential was revoked without ever being recorded. */
  readonly user: string;
  readonly role: UserRole | "";
  readonly note: string;
  readonly createdAt: UnixMillis;
  /** The record can be deleted after this time. */
  readonly expiresAt: UnixMillis;
  readonly revoked: boolean;
  /** The principal that issued or revoked it. */
  readonly principal: string;
  readonly member?: TeamMember | undefined;
};

export const CREDENTIAL = recordKind<CredentialRecord>({
  name: "credential",
  number: 21,
  level: 2,
  deletion: "by-command",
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
    member: omittable(TEAMS_LEVEL, group<TeamMember>({ person: word(), parents: list(text()) })),
  },
});

/** The person who has the credential, and against whose limit it counts. */
export const holderOf = ({ user, member }: Pick<CredentialRecord, "user" | "member">): string =>
  member?.person ?? user;
