import { z } from "zod";
import { UpkeepService } from "../../../proto/gen/nl/v1/upkeep.ts";
import { type Route, translated } from "../http/route.ts";

/** Routes that rotate certificates and reload settings without a restart. */
export const MAINTENANCE_ROUTES: readonly Route[] = [
  translated(UpkeepService.renewNode, {
    summary: "Rotate a node's certificate",
    request: ({ id }) => ({ nodeId: id }),
    answer: z.looseObject({ nodeId: z.string(), serial: z.string(), expiresAt: z.number() }),
    show: (response) => response,
  }),
  translated(UpkeepService.reloadSettings, {
    summary: "Reload a node's settings",
    request: ({ id }) => ({ nodeId: id }),
    answer: z.looseObject({ changed: z.array(z.string()), waiting: z.array(z.string()) }),
    show: (response) => response,
  }),
  translated(UpkeepService.rotateAuthority, {
    summary: "Start or finish a CA rotation",
    body: z.strictObject({ finish: z.boolean().describe("if true, stop trusting the old CA") }),
    request: ({ body }) => body,
    answer: z.looseObject({
      fingerprint: z.string(),
      expiresAt: z.number(),
      ending: z.array(z.looseObject({ id: z.string(), user: z.string() })),
    }),
    show: (response) => response,
  }),
];
