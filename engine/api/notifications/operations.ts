import { z } from "zod";
import { NotificationsService } from "../../../proto/gen/nl/v1/notifications.ts";
import { NOTIFICATION_FORMATS } from "../../model/notifications/notification-format.ts";
import { type Operation, write } from "../operations/declare.ts";
import { SUBMITTERS } from "../operations/grants.ts";
import { testNotification } from "./test-notification.ts";

export const NOTIFICATION_OPERATIONS: readonly Operation[] = [
  write(NotificationsService.testNotification, testNotification, {
    roles: SUBMITTERS,
    route: "POST /v1/notifications/test",
    summary: "Send a test notification to an allowed webhook or to the notification command",
    body: z.strictObject({
      to: z.string().default("").describe("a URL, or command"),
      format: z.enum(NOTIFICATION_FORMATS).optional(),
      secret: z.string().default("").describe("the name of the secret that signs the request"),
    }),
    request: ({ body }) => ({ ...body, format: body.format ?? "" }),
    response: z.looseObject({ format: z.string(), nodeId: z.string() }),
  }),
];
