import { z } from "zod";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { nlError } from "../../model/error-code.ts";
import { problemResponse } from "../http/problem.ts";
import { type Call, callApi, json, type RouteDeclaration, readBody } from "../http/route.ts";
import { sessionHeader } from "../http/session.ts";
import { INVITE_AGAIN } from "./redeem-invitation.ts";

const body = z.strictObject({
  token: z.string().describe("the token in the link"),
  requestPem: z
    .string()
    .default("")
    .describe("a certificate request (PKCS #10); without it, the response sets a session cookie"),
});

/** Only a POST uses an invitation, so fetching its link does not. */
export const invitationRoute: RouteDeclaration = {
  route: "POST /v1/invitations/redeem",
  summary: "Exchange an invitation for a certificate or a browser session",
  isPublic: true,
  body: { "application/json": body },
  response: {
    "application/json": z.looseObject({
      user: z.string(),
      role: z.string(),
      teams: z.array(z.string()),
      certificatePem: z.string().describe("empty for a browser session"),
      caPem: z.string(),
      serial: z.string(),
      expiresAt: z.number(),
      addresses: z.array(z.string()),
    }),
  },
  handle: redeem,
};

const INVALID = nlError(
  "unauthenticated",
  "this invitation has expired, or is not from this cluster",
  INVITE_AGAIN,
);

async function redeem(call: Call): Promise<Response> {
  const { deps, request } = call;
  const read = await readBody(request, body);
  if (!read.ok) return problemResponse(read.error);
  const wanted = body.parse(read.value.value);
  // The leader checks it again. Here, it keeps the requests of strangers from the leader.
  const verified = await deps.access.verify(wanted.token, "invitation");
  if (!verified.ok) {
    return problemResponse(verified.error.code === "unauthenticated" ? INVALID : verified.error);
  }
  const redeemed = await callApi(call, AccessService.redeemInvitation, wanted);
  if (!redeemed.ok) return problemResponse(redeemed.error);
  const { login, sessionToken: token, teams } = redeemed.value;
  const response = json({ ...login, teams });
  response.headers.set("cache-control", "no-store");
  if (token !== "") {
    response.headers.set(
      "set-cookie",
      sessionHeader(deps, request, { token, expiresAt: login?.expiresAt ?? 0 }),
    );
  }
  return response;
}
