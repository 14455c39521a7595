import { err, ok, type Result } from "../../lib/result.ts";

/** Where a node may send notifications about finished jobs. */
export type NotificationSettings = {
  /** Hostnames, or `HOST:PORT` for one port only. `*.example.com` matches all subdomains. */
  readonly hosts: readonly string[];
  /** A command that receives notifications on its standard input, or null. */
  readonly command: string | null;
  /** The URL that messages link to, without a trailing slash; absent = that of the leader. */
  readonly dashboardUrl?: string;
};

export const NO_NOTIFICATIONS: NotificationSettings = { hosts: [], command: null };

export const TO_COMMAND = "command";

/** An error is one sentence that includes the remedy. */
export function mayNotify(to: string, settings: NotificationSettings): Result<URL | null, string> {
  if (to === TO_COMMAND) {
    return settings.command === null
      ? err(
          "this cluster has no notification command: start its nodes with " +
            "NL_NOTIFY_COMMAND=PROGRAM",
        )
      : ok(null);
  }
  const url = URL.canParse(to) ? new URL(to) : null;
  if (url === null || !/^https?:$/.test(url.protocol)) return err("is not an http or https URL");
  const { hostname } = url;
  const address = `${hostname}:${url.port || (url.protocol === "http:" ? 80 : 443)}`;
  const isAllowed = settings.hosts.some((host) =>
    host.startsWith("*.") ? hostname.endsWith(host.slice(1)) : [hostname, address].includes(host),
  );
  return isAllowed
    ? ok(url)
    : err(
        `this cluster does not allow webhooks to ${hostname}: start its nodes with ` +
          `NL_NOTIFY_HOST=${hostname} (after nl down, for nl up), or add it to notify-host in their configuration file and ` +
          "run nl config reload",
      );
}
