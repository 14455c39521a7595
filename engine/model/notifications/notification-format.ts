import type { Notify } from "../job-spec.ts";

export const NOTIFICATION_FORMATS = [
  "json",
  "slack",
  "mattermost",
  "discord",
  "teams",
  "google-chat",
] as const;

export type NotificationFormat = (typeof NOTIFICATION_FORMATS)[number];

const DISCORD_HOST = /(^|\.)discord(app)?\.com$/;

/** The `format` of a target, or else the one that the host of its URL requires. */
export function formatOfTarget({ to, format }: Pick<Notify, "to" | "format">): NotificationFormat {
  const chosen = NOTIFICATION_FORMATS.find((one) => one === format);
  if (chosen !== undefined || !URL.canParse(to)) return chosen ?? "json";
  const { hostname, pathname } = new URL(to);
  if (/^hooks\.slack(-gov)?\.com$/.test(hostname) && pathname.startsWith("/services/")) {
    return "slack";
  }
  if (DISCORD_HOST.test(hostname)) {
    return pathname.endsWith("/slack") ? "slack" : "discord";
  }
  if (hostname === "chat.googleapis.com") return "google-chat";
  return hostname.endsWith(".webhook.office.com") ? "teams" : "json";
}

/** Discord also accepts the format of Slack, and may be behind a proxy. */
export const isDiscord = ({ to, format }: Pick<Notify, "to" | "format">): boolean =>
  format === "discord" || DISCORD_HOST.test(URL.parse(to)?.hostname ?? "");
