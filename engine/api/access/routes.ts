import { z } from "zod";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { done } from "../../records/cluster-schema.ts";
import { ROLES } from "../../security/identity.ts";
import { type Route, translated } from "../http/route.ts";

const role = z.enum(["", ...ROLES]);

/** Routes for users, tokens and certificates. */
export const ACCESS_ROUTES: readonly Route[] = [
  translated(AccessService.listUsers, {
    summary: "List user records",
    request: () => ({}),
    answer: z.looseObject({
      users: z.array(z.looseObject({ name: z.string(), role, disabled: z.boolean() })),
    }),
    show: (response) => response,
  }),
  translated(AccessService.setUser, {
    summary: "Set a user's role, or disable or enable the user",
    body: z.strictObject({
      role: role.default("").describe("if empty, the current value is kept"),
      disabled: z.boolean().optional(),
    }),
    request: ({ id, body }) => ({ name: id, ...body }),
    answer: done,
    show: (response) => response,
  }),
  translated(AccessService.removeUser, {
    summary: "Remove a user record; the role in the user's credentials applies again",
    request: ({ id }) => ({ name: id }),
    answer: done,
    show: (response) => response,
  }),
  translated(AccessService.logIn, {
    summary: "Exchange an OpenID Connect token for a certificate",
    body: z.strictObject({ requestPem: z.string().describe("PKCS #10") }),
    request: ({ body }) => body,
    answer: z.looseObject({
      certificatePem: z.string(),
      caPem: z.string(),
      serial: z.string(),
      expiresAt: z.number(),
      user: z.string(),
      role,
      addresses: z.array(z.string()),
    }),
    show: (response) => response,
  }),
  translated(AccessService.listCredentials, {
    summary: "List tokens and certificates",
    request: () => ({}),
    answer: z.looseObject({
      credentials: z.array(
        z.looseObject({ id: z.string(), user: z.string(), role, revoked: z.boolean() }),
      ),
    }),
    show: (response) => response,
  }),
  translated(AccessService.revokeCredential, {
    summary: "Revoke a token or certificate",
    body: z.strictObject({ id: z.string().describe("token/ID or certificate/SERIAL") }),
    request: ({ body }) => body,
    answer: done,
    show: (response) => response,
  }),
];
