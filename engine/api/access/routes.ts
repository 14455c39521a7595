import { z } from "zod";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { done } from "../../records/cluster-schema.ts";
import { ROLES } from "../../security/identity.ts";
import { type Route, translated } from "../http/route.ts";

const role = z.enum(["", ...ROLES]);

/** Routes for users, tokens and certificates. */
export const ACCESS_ROUTES: readonly Route[] = [
  translated(AccessService.listUsers, {
    summary: "Users whose role the cluster keeps",
    request: () => ({}),
    answer: z.looseObject({
      users: z.array(z.looseObject({ name: z.string(), role, disabled: z.boolean() })),
    }),
    show: (response) => response,
  }),
  translated(AccessService.setUser, {
    summary: "Give a role, disable or enable",
    body: z.strictObject({
      role: role.default("").describe("if empty, the current value is kept"),
      disabled: z.boolean().optional(),
    }),
    request: ({ id, body }) => ({ name: id, ...body }),
    answer: done,
    show: (response) => response,
  }),
  translated(AccessService.removeUser, {
    summary: "What they show decides again",
    request: ({ id }) => ({ name: id }),
    answer: done,
    show: (response) => response,
  }),
  translated(AccessService.logIn, {
    summary: "A certificate for an issuer's token",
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
    summary: "Tokens and certificates in use",
    request: () => ({}),
    answer: z.looseObject({
      credentials: z.array(
        z.looseObject({ id: z.string(), user: z.string(), role, revoked: z.boolean() }),
      ),
    }),
    show: (response) => response,
  }),
  translated(AccessService.revokeCredential, {
    summary: "It opens nothing any more",
    body: z.strictObject({ id: z.string().describe("token/ID or certificate/SERIAL") }),
    request: ({ body }) => body,
    answer: done,
    show: (response) => response,
  }),
];
