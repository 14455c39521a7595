import {
  NotificationsService,
  type TestNotificationRequest,
  type TestNotificationResponse,
} from "../../../proto/gen/nl/v1/notifications.ts";
import type { Answer } from "../client.ts";
import type { UnaryCalls } from "../unary-calls.ts";

export type NotificationCalls = {
  /** Fails if the receiver does not accept the message. */
  testNotification(request: TestNotificationRequest): Answer<TestNotificationResponse>;
};

export const notificationCalls = (calls: UnaryCalls): NotificationCalls => ({
  testNotification: (request) => calls.call(NotificationsService.testNotification, request),
});
