import type { ArgsDef } from "citty";
import type { NotificationSettings } from "../../../engine/model/notifications/notification-settings.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { urlFlag } from "./url-flag.ts";

/** Allowed notification targets. The leader sends notifications, so set these on all nodes. */
export const NOTIFICATION_ARGS = {
  "notify-host": {
    type: "string",
    valueHint: "HOST[:PORT]",
    description: "Host that jobs may send webhooks to, such as *.example.com; may be repeated",
  },
  "notify-command": {
    type: "string",
    valueHint: "LINE",
    description:
      'Command to run for "notify: command"; it reads the notification on standard input',
  },
  "dashboard-url": {
    type: "string",
    valueHint: "URL",
    description: "Address of the dashboard for links in notifications; by default the leader's",
  },
} as const satisfies ArgsDef;

export const NOTIFICATION_REPEAT: readonly string[] = ["notify-host"];

const HOST = /^(?:\*\.)?[A-Za-z0-9](?:[A-Za-z0-9.:-]*[A-Za-z0-9])?$|^\[[0-9a-f:]+\]$/;

export function notificationFlags(given: Invocation): NotificationSettings {
  const hosts = given.list("notify-host").flatMap((list) => list.split(","));
  const wrong = hosts.find((host) => !HOST.test(host));
  if (wrong !== undefined) {
    throw new UsageError(`--notify-host must be a host name, not "${wrong}"`, "hooks.example.com");
  }
  const url = urlFlag(given, "dashboard-url");
  return {
    hosts: hosts.map((host) => host.toLowerCase()),
    command: given.text("notify-command"),
    ...(url !== null && { dashboardUrl: url }),
  };
}
