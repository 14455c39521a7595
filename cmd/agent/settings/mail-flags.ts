import { resolve } from "node:path";
import type { MailSettings } from "../../../engine/model/notifications/notification-settings.ts";
import { isMailAddress } from "../../../engine/model/notifications/receiver.ts";
import { givenFlag } from "../../cli/args.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { SettingValues } from "./settings.ts";

const USER = "notify-smtp-user";
const PASSWORD_FILE = "notify-smtp-password-file";
const HELO = "notify-smtp-helo";
const HELP = "nl help email";

const SERVER = /^(?:smtps:\/\/[^/?#@]+\/?|smtp:\/\/[^/?#@]+\/?(?:\?tls=off)?)$/;
const DEFAULT_PORTS = { starttls: 587, implicit: 465, off: 25 } as const;

export function mailFlags(given: SettingValues): MailSettings | null {
  const url = given["notify-smtp"];
  if (url === undefined) {
    const other = givenFlag(given, [USER, PASSWORD_FILE, HELO, "notify-from", "notify-domain"]);
    if (other === undefined) return null;
    throw new UsageError(`--${other} requires --notify-smtp`, HELP);
  }
  const server = readServer(url);
  const from = given["notify-from"] ?? null;
  const domains = (given["notify-domain"] ?? []).flatMap((list) => list.toLowerCase().split(","));
  if (from === null || domains.length === 0) {
    throw new UsageError("--notify-smtp requires --notify-from and --notify-domain", HELP);
  }
  if (!isMailAddress(from)) {
    throw new UsageError(`--notify-from must be an email address, not "${from}"`, "nl@example.com");
  }
  const wrong = domains.find((domain) => !isMailAddress(`nl@${domain.replace(/^\*\./, "")}`));
  if (wrong !== undefined) {
    throw new UsageError(`--notify-domain must be a domain, not "${wrong}"`, "example.com");
  }
  const helo = given[HELO] ?? null;
  if (helo !== null && !isMailAddress(`nl@${helo}`)) {
    throw new UsageError(`--${HELO} must be a host name, not "${helo}"`, "nl.example.com");
  }
  return { ...server, helo, login: readLogin(given, server.tls), from, domains };
}

function readLogin(given: SettingValues, tls: MailSettings["tls"]): MailSettings["login"] {
  const [user, file] = [given[USER] ?? null, given[PASSWORD_FILE] ?? null];
  if (user === null && file === null) return null;
  if (user === null || file === null) {
    throw new UsageError(`--${USER} and --${PASSWORD_FILE} require each other`, HELP);
  }
  if (tls !== "off") return { user, passwordFile: resolve(file) };
  throw new UsageError(
    `--${USER} cannot be used with tls=off, because the password would be sent unencrypted`,
    "remove the login or ?tls=off",
  );
}

/** The error does not repeat the URL, because it may contain a password. */
function readServer(text: string): Pick<MailSettings, "host" | "port" | "tls"> {
  const url = SERVER.test(text) ? URL.parse(text) : null;
  if (url === null) {
    throw new UsageError(
      "--notify-smtp must have no login, and the form smtp://HOST[:PORT][?tls=off] or smtps://HOST[:PORT]",
      text.includes("@") ? `a login belongs in --${USER} and --${PASSWORD_FILE}` : HELP,
    );
  }
  const upgrade = url.search === "" ? "starttls" : "off";
  const tls = url.protocol === "smtps:" ? "implicit" : upgrade;
  const port = Number(url.port || DEFAULT_PORTS[tls]);
  return { host: url.hostname.replace(/^\[|\]$/g, ""), port, tls };
}
