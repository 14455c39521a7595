import { err, ok, type Result } from "../../lib/result.ts";
import { parseReceiver, type Receiver } from "./receiver.ts";

/** Where a node may send notifications about finished jobs. */
export type NotificationSettings = {
  /** Hostnames, or `HOST:PORT` for one port only. `*.example.com` matches all subdomains. */
  readonly hosts: readonly string[];
  /** A command that receives notifications on its standard input, or null. */
  readonly command: string | null;
  /** The URL that messages link to, without a trailing slash; absent = that of the leader. */
  readonly dashboardUrl?: string;
  readonly mail?: MailSettings;
  /** PEM certificates that receivers are trusted with, in addition to those of this machine. */
  readonly ca?: readonly string[];
  /** The command that sets up this node, and therefore changes these settings; absent = neither. */
  readonly managedBy?: "up" | "cluster add";
};

export type MailSettings = {
  readonly host: string;
  readonly port: number;
  /** `implicit`: the connection starts with TLS (RFC 8314). `off` excludes a login. */
  readonly tls: "starttls" | "implicit" | "off";
  /** The name to greet the server with; null = see `greetingName`. */
  readonly helo: string | null;
  readonly login: { readonly user: string; readonly passwordFile: string } | null;
  readonly from: string;
  /** The allowed domains of recipients. `*.example.com` matches all subdomains. */
  readonly domains: readonly string[];
};

export const CA_HINT = "(for a private CA, set notify-ca to the PEM file of its root)";

export const NO_NOTIFICATIONS: NotificationSettings = { hosts: [], command: null };

/**
 * An error is one sentence that includes the remedy. The value of a secret is checked by
 * `allowedSecretUrl`.
 */
export function mayNotify(to: string, settings: NotificationSettings): Result<Receiver, string> {
  const receiver = parseReceiver(to);
  if (receiver === null) return err("is not an http or https URL");
  if (receiver.kind === "command" && settings.command === null) {
    return err(
      `this cluster has no notification command: ${howToSet(settings, "notify-command", "PROGRAM")}`,
    );
  }
  if (receiver.kind === "webhook" && !allowsUrl(settings, receiver.url)) {
    const { hostname } = receiver.url;
    return err(
      `this cluster does not allow webhooks to ${hostname}: ${howToAllow(settings, hostname)}`,
    );
  }
  if (receiver.kind !== "mail") return ok(receiver);
  if (settings.mail === undefined) {
    return err(
      `this cluster has no mail server: ${howToSet(settings, "notify-smtp", "URL")} (nl help email has the other settings)`,
    );
  }
  if (isListed(settings.mail.domains, receiver.domain)) return ok(receiver);
  return err(
    `this cluster does not allow email to ${receiver.domain}: ${howToSet(settings, "notify-domain", `OTHERS,${receiver.domain}`)}${OTHERS}`,
  );
}

/** No error has a part of the value: for some services, even the host is a credential. */
export function allowedSecretUrl(
  name: string,
  value: Uint8Array,
  settings: NotificationSettings,
): Result<string, string> {
  const text = new TextDecoder().decode(value).trim();
  const receiver = /\s/.test(text) ? null : parseReceiver(text);
  if (receiver?.kind !== "webhook") {
    return err(`secret ${name} must contain one http or https URL: nl secret set ${name}`);
  }
  if (allowsUrl(settings, receiver.url)) return ok(receiver.url.href);
  return err(
    `this cluster does not allow webhooks to the host in secret ${name}: ${howToAllow(settings, "HOST")}`,
  );
}

export const isListed = (patterns: readonly string[], host: string): boolean =>
  patterns.some((one) => (one.startsWith("*.") ? host.endsWith(one.slice(1)) : one === host));

const allowsUrl = ({ hosts }: NotificationSettings, { hostname, port, protocol }: URL): boolean =>
  isListed(hosts, hostname) ||
  hosts.includes(`${hostname}:${port || (protocol === "http:" ? 80 : 443)}`);

/** A new value replaces the list. Its entries are not quoted, because a host can be a credential. */
const OTHERS = " (OTHERS are those that it allows now)";

const howToAllow = (settings: NotificationSettings, host: string): string =>
  settings.hosts.length === 0
    ? howToSet(settings, "notify-host", host)
    : howToSet(settings, "notify-host", `OTHERS,${host}`) + OTHERS;

function howToSet({ managedBy }: NotificationSettings, flag: string, value: string): string {
  const variable = `NL_${flag.toUpperCase().replaceAll("-", "_")}=${value}`;
  if (managedBy === "up") return `on the cluster's machine, run ${variable} nl up`;
  if (managedBy === "cluster add") return `run nl cluster add --${flag} ${value} SERVER...`;
  return `start its servers with ${variable}, or set ${flag} in their configuration file and run nl config reload`;
}
