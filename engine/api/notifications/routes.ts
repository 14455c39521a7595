import { z } from "zod";
import { NotificationsService } from "../../../proto/gen/nl/v1/notifications.ts";
import { NOTIFICATION_FORMATS } from "../../model/notifications/notification-format.ts";
import { type Route, translated } from "../http/route.ts";

export const NOTIFICATION_ROUTES: readonly Route[] = [
  translated(NotificationsService.testNotification, {
    summary: "Send a test notification to an allowed webhook or to the notification command",
    body: z.strictObject({
      to: z.string().default("").describe("a URL, or command"),
      format: z.enum(NOTIFICATION_FORMATS).optional(),
      secret: z.string().default("").describe("the name of the secret that signs the request"),
    }),
    request: ({ body }) => ({ ...body, format: body.format ?? "" }),
    answer: z.looseObject({ format: z.string(), nodeId: z.string() }),
    show: (response) => response,
  }),
];
