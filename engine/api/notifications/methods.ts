import { NotificationsService } from "../../../proto/gen/nl/v1/notifications.ts";
import { type Method, method } from "../pipeline/method.ts";
import { testNotification } from "./test-notification.ts";

export const NOTIFICATION_METHODS: readonly Method[] = [
  method(NotificationsService.testNotification, testNotification),
];
