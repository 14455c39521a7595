import { z } from "zod";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import { ROLES } from "../../security/identity.ts";
import { problemResponse } from "../http/problem.ts";
import { callApi, json, type RouteDeclaration } from "../http/route.ts";

const role = z.enum(ROLES);

export const whoamiRoute: RouteDeclaration = {
  route: "GET /v1/whoami",
  summary: "Get the caller's identity and the node that answered",
  response: {
    "application/json": z.looseObject({
      user: z.string(),
      person: z.string().describe("the calling member, if the user is a team").optional(),
      shared: z
        .looseObject({ owners: z.record(z.string(), z.string()) })
        .describe("the schedules that are shared with the caller's teams, with their owners")
        .optional(),
      role,
      node: z.string(),
      cluster: z.string(),
      shown: z.enum(["certificate", "token", "session"]).describe("the authentication method"),
      shownId: z
        .string()
        .describe("the id to revoke; for a session, that of the certificate that created it"),
      shownRole: role.describe("the role in the credential; the user's record may override it"),
      expiresAt: z.number().describe("Unix time in milliseconds"),
    }),
  },
  handle: async (call) => {
    const identity = await callApi(call, AccessService.whoAmI, {});
    if (!identity.ok) return problemResponse(identity.error);
    const { nodeId: node, clusterId: cluster } = call.deps;
    return json({ ...identity.value, node, cluster });
  },
};
