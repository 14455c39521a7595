import { resolve } from "node:path";
import type { MailSettings } from "../../../engine/model/notifications/notification-settings.ts";
import { isMailAddress } from "../../../engine/model/notifications/receiver.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { UsageError } from "../../cli/usage-error.ts";

const USER = "notify-smtp-user";
const PASSWORD_FILE = "notify-smtp-password-file";
const HELP = "nl help email";

export function mailFlags(given: Invocation): MailSettings | null {
  const url = given.text("notify-smtp");
  if (url === null) {
    const other = [USER, PASSWORD_FILE, "notify-from", "notify-domain"].find((one) =>
      given.isGiven(one),
    );
    if (other === undefined) return null;
    throw new UsageError(`--${other} requires --notify-smtp`, HELP);
  }
  const server = readServer(url);
  const from = given.text("notify-from");
  const domains = given.list("notify-domain").flatMap((list) => list.toLowerCase().split(","));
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
  const [user, file] = [given.text(USER), given.text(PASSWORD_FILE)];
  if ((user === null) !== (file === null)) {
    throw new UsageError(`--${USER} and --${PASSWORD_FILE} require each other`, HELP);
  }
  const login = user === null || file === null ? null : { user, passwordFile: resolve(file) };
  return { ...server, login, from, domains };
}

/** The error does not repeat the URL, because it may contain a password. */
function readServer(text: string): Pick<MailSettings, "host" | "port" | "hasImplicitTls"> {
  const url = /^smtps?:\/\/[^/?#@]+\/?$/.test(text) ? URL.parse(text) : null;
  if (url === null) {
    throw new UsageError(
      "--notify-smtp must have no login, and the form smtp://HOST[:PORT] or smtps://HOST[:PORT]",
      `a login belongs in --${USER} and --${PASSWORD_FILE}`,
    );
  }
  const hasImplicitTls = url.protocol === "smtps:";
  const port = Number(url.port || (hasImplicitTls ? 465 : 587));
  return { host: url.hostname.replace(/^\[|\]$/g, ""), port, hasImplicitTls };
}
