import {
  NotificationsService,
  type TestNotificationRequest,
} from "../../../proto/gen/nl/v1/notifications.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type NotificationCalls = ReturnType<typeof notificationCalls>;

export const notificationCalls = (calls: UnaryCalls) => ({
  /** Fails if the receiver does not accept the message. */
  testNotification: (request: TestNotificationRequest) =>
    calls.call(NotificationsService.testNotification, request),
});
