import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { NotificationSettings } from "../../../engine/model/notifications/notification-settings.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { INSTALLATION_FILE } from "../../cluster/add/installation.ts";
import { clusterFile } from "../../data-root/cluster-file.ts";
import { mailFlags } from "./mail-flags.ts";
import { privateCaFlag } from "./private-ca.ts";
import type { SettingValues } from "./settings.ts";
import { urlFlag } from "./url-flag.ts";

const HOST = /^(?:\*\.)?[A-Za-z0-9](?:[A-Za-z0-9.:-]*[A-Za-z0-9])?$|^\[[0-9a-f:]+\]$/;

export function notificationFlags(given: SettingValues): NotificationSettings {
  const hosts = (given["notify-host"] ?? []).flatMap((list) => list.split(","));
  const wrong = hosts.find((host) => !HOST.test(host));
  if (wrong !== undefined) {
    throw new UsageError(`--notify-host must be a host name, not "${wrong}"`, "hooks.example.com");
  }
  const url = urlFlag("dashboard-url", given["dashboard-url"]);
  const mail = mailFlags(given);
  const ca = privateCaFlag(given);
  return {
    hosts: hosts.map((host) => host.toLowerCase()),
    command: given["notify-command"] ?? null,
    ...(url !== null && { dashboardUrl: url }),
    ...(mail !== null && { mail }),
    ...(ca !== null && { ca }),
    ...managerOf(given.dir ?? null),
  };
}

function managerOf(directory: string | null): Pick<NotificationSettings, "managedBy"> {
  if (directory === null) return {};
  if (existsSync(clusterFile(dirname(resolve(directory))))) return { managedBy: "up" };
  return existsSync(join(directory, INSTALLATION_FILE)) ? { managedBy: "cluster add" } : {};
}
