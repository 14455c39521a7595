import { TEAMS_LEVEL } from "../../model/feature-level.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { RecordOf } from "../store/record-fields.ts";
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

/** What ties a team's credential to one member. */
export type TeamMember = {
  readonly person: string;
  /** The credentials whose revocation ends this one. It expires no later than they do. */
  readonly parents: readonly string[];
};

/** Metadata of an issued or revoked token or certificate. Never contains the credential itself. */
export type CredentialRecord = RecordOf<typeof FIELDS>;

const FIELDS = {
  /** `token/ID`, `certificate/SERIAL`, or `session/ID` after a logout. */
  id: text(),
  /** Empty, like `role`, if the credential was revoked without ever being recorded. */
  user: word(),
  role: choice({ "": 0, admin: 1, operator: 2, submitter: 3, viewer: 4 }),
  note: text(),
  createdAt: number<UnixMillis>(),
  /** The record can be deleted after this time. */
  expiresAt: number<UnixMillis>(),
  revoked: flag(),
  /** The principal that issued or revoked it. */
  principal: word(),
  member: omittable(TEAMS_LEVEL, group<TeamMember>({ person: word(), parents: list(text()) })),
};

export const CREDENTIAL = recordKind<CredentialRecord>({
  name: "credential",
  number: 21,
  level: 2,
  deletion: "by-command",
  isRestored: false,
  fields: FIELDS,
});

/** The person who has the credential, and against whose limit it counts. */
export const holderOf = ({ user, member }: Pick<CredentialRecord, "user" | "member">): string =>
  member?.person ?? user;
