import { z } from "zod";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { done } from "../../records/cluster-schema.ts";
import { ROLES } from "../../security/identity.ts";
import { idempotentWrite, type Operation, read, write } from "../operations/declare.ts";
import { ADMINS, OPERATORS, OWN_USER, SERVERS, USERS } from "../operations/grants.ts";
import { createLogin, createToken, describeCaller } from "./access.ts";
import { certifyToken } from "./certify-token.ts";
import {
  issueCertificate,
  listCredentials,
  logIn,
  renewCertificate,
  revokeCredential,
} from "./credentials.ts";
import { invitationRoute } from "./invitation-route.ts";
import { inviteUser } from "./invite-user.ts";
import { redeemInvitation } from "./redeem-invitation.ts";
import { rotateAuthority } from "./rotate-authority.ts";
import { listTeams, removeTeam, setTeam, useTeam } from "./teams.ts";
import { listUsers, removeUser, setUser } from "./users.ts";
import { whoamiRoute } from "./whoami-route.ts";

const role = z.enum(["", ...ROLES]);
const members = z.array(z.string());

const LOGIN = {
  body: z.strictObject({ requestPem: z.string().describe("a certificate request (PKCS #10)") }),
  response: z.looseObject({
    certificatePem: z.string(),
    caPem: z.string(),
    serial: z.string(),
    expiresAt: z.number(),
    user: z.string(),
    role,
    addresses: z.array(z.string()),
  }),
};

export const ACCESS_OPERATIONS: readonly Operation[] = [
  // No REST route: a leaked token could otherwise renew itself forever. The handler also checks
  // that the new token grants no more than the caller has.
  idempotentWrite(AccessService.createToken, createToken, { roles: USERS }),
  // No REST route: an HTTP caller is already logged in.
  idempotentWrite(AccessService.createLogin, createLogin, { roles: USERS, runsOn: "any" }),
  read(AccessService.whoAmI, describeCaller, { roles: USERS, routes: [whoamiRoute] }),
  // No REST routes: a token must not be exchanged for a certificate.
  idempotentWrite(AccessService.issueCertificate, issueCertificate, { roles: ADMINS }),
  idempotentWrite(AccessService.renewCertificate, renewCertificate, { roles: USERS }),
  idempotentWrite(AccessService.useTeam, useTeam, { roles: USERS }),
  idempotentWrite(AccessService.inviteUser, inviteUser, { roles: ADMINS }),
  write(AccessService.redeemInvitation, redeemInvitation, {
    roles: SERVERS,
    routes: [invitationRoute],
  }),
  // Requires a token from the identity provider, not a credential that the cluster issued.
  write(AccessService.logIn, logIn, {
    roles: USERS,
    route: "POST /v1/login",
    summary: "Exchange an OpenID Connect token for a certificate",
    ...LOGIN,
  }),
  read(AccessService.certifyToken, certifyToken, {
    roles: USERS,
    route: "POST /v1/token-certificates",
    summary: "Exchange an API token for a certificate that counts as that token",
    ...LOGIN,
  }),
  // Own: a token sees only itself; a certificate sees those of its user with the same or a lower role.
  read(AccessService.listCredentials, listCredentials, {
    roles: OWN_USER,
    route: "GET /v1/credentials",
    summary: "List tokens and certificates",
    response: z.looseObject({
      credentials: z.array(
        z.looseObject({
          id: z.string(),
          user: z.string(),
          person: z.string().optional(),
          role,
          revoked: z.boolean(),
        }),
      ),
    }),
  }),
  idempotentWrite(AccessService.revokeCredential, revokeCredential, {
    roles: OWN_USER,
    route: "POST /v1/credentials/revoke",
    summary: "Revoke a token or certificate",
    body: z.strictObject({ id: z.string().describe("token/ID or certificate/SERIAL") }),
    response: done,
  }),
  read(AccessService.listUsers, listUsers, {
    roles: OPERATORS,
    route: "GET /v1/users",
    summary: "List user records, and the other known users",
    response: z.looseObject({
      users: z.array(z.looseObject({ name: z.string(), role, disabled: z.boolean() })),
      others: z.array(z.looseObject({ name: z.string(), knownFrom: z.string() })),
    }),
  }),
  idempotentWrite(AccessService.setUser, setUser, {
    roles: ADMINS,
    route: "POST /v1/users/{id}",
    summary: "Set a user's role, or disable or enable the user",
    body: z.strictObject({
      role: role.default("").describe("if empty, the current value is kept"),
      disabled: z.boolean().optional(),
    }),
    request: ({ id, body }) => ({ name: id, ...body }),
    response: done,
  }),
  write(AccessService.removeUser, removeUser, {
    roles: ADMINS,
    route: "DELETE /v1/users/{id}",
    summary: "Remove a user, and end all of the user's credentials",
    request: ({ id }) => ({ name: id }),
    response: done,
  }),
  // Own: the teams of which the caller is a member.
  read(AccessService.listTeams, listTeams, {
    roles: { ...OWN_USER, ...OPERATORS },
    route: "GET /v1/teams",
    summary: "List teams",
    response: z.looseObject({ teams: z.array(z.looseObject({ name: z.string(), members })) }),
  }),
  idempotentWrite(AccessService.setTeam, setTeam, {
    roles: ADMINS,
    route: "POST /v1/teams/{id}",
    summary: "Create a team, or replace its members",
    body: z.strictObject({ members }),
    request: ({ id, body }) => ({ name: id, ...body }),
    response: done,
  }),
  write(AccessService.removeTeam, removeTeam, {
    roles: ADMINS,
    route: "DELETE /v1/teams/{id}",
    summary: "Remove a team that has no schedules",
    request: ({ id }) => ({ name: id }),
    response: done,
  }),
  idempotentWrite(UpkeepService.rotateAuthority, rotateAuthority, {
    roles: ADMINS,
    route: "POST /v1/authority",
    summary: "Start or finish a CA rotation",
    body: z.strictObject({ finish: z.boolean().describe("if true, stop trusting the old CA") }),
    response: z.looseObject({
      fingerprint: z.string(),
      expiresAt: z.number(),
      ending: z.array(z.looseObject({ id: z.string(), user: z.string() })),
    }),
  }),
];
