import { z } from "zod";
import { NotificationsService } from "../../../proto/gen/nl/v1/notifications.ts";
import { NOTIFICATION_FORMATS } from "../../model/notifications/notification-format.ts";
import { done } from "../../records/cluster-schema.ts";
import { idempotentWrite, type Operation, read, write } from "../operations/declare.ts";
import { ADMINS, SUBMITTERS } from "../operations/grants.ts";
import { getNodeReceiver, setNodeReceiver } from "./node-receiver.ts";
import { testNotification } from "./test-notification.ts";

const target = z.strictObject({
  to: z.string().default("").describe("a URL, or command"),
  format: z.enum(NOTIFICATION_FORMATS).optional(),
  secret: z.string().default("").describe("the name of the secret that signs the request"),
});

export const NOTIFICATION_OPERATIONS: readonly Operation[] = [
  write(NotificationsService.testNotification, testNotification, {
    roles: SUBMITTERS,
    route: "POST /v1/notifications/test",
    summary: "Send a test notification to an allowed webhook or to the notification command",
    body: target,
    request: ({ body }) => ({ ...body, format: body.format ?? "" }),
    response: z.looseObject({ format: z.string(), nodeId: z.string() }),
  }),
  idempotentWrite(NotificationsService.setNodeReceiver, setNodeReceiver, {
    roles: ADMINS,
    route: "POST /v1/notifications/nodes",
    summary: "Set the receiver of alerts about nodes; an empty `to` removes it",
    body: target,
    request: ({ body }) => ({ ...body, format: body.format ?? "" }),
    response: done,
  }),
  read(NotificationsService.getNodeReceiver, getNodeReceiver, {
    roles: ADMINS,
    route: "GET /v1/notifications/nodes",
    summary: "Get the receiver of alerts about nodes",
    response: z.looseObject({
      host: z.string(),
      format: z.string(),
      secret: z.string(),
      principal: z.string(),
    }),
  }),
];
