import { readFile } from "node:fs/promises";
import MailComposer from "nodemailer/lib/mail-composer";
import SMTPConnection, { type SMTPError } from "nodemailer/lib/smtp-connection";
import { cleanLine, cleanText, clip } from "../lib/clean-text.ts";
import { isLoopback } from "../model/node/is-loopback.ts";
import type { MailSettings } from "../model/notifications/notification-settings.ts";
import { type DeliveryError, temporaryError } from "../platform/notifier.ts";
import type { Summary } from "./report.ts";

type MailOptions = {
  readonly to: string;
  readonly settings: MailSettings;
  /** For the whole SMTP session. */
  readonly timeoutMillis: number;
};

const LINE_LENGTH_MAX = 200;

/** What the server has rejected, by the first word of the SMTP command. */
const REJECTED: Readonly<Record<string, string>> = {
  STARTTLS: "STARTTLS",
  AUTH: "the user name or password",
  MAIL: "the sender",
  RCPT: "the recipient",
  DATA: "the message",
};

/** Sends one plain-text message over a connection of its own. Returns the status on success. */
export async function sendMail(
  summary: Summary,
  { to, settings, timeoutMillis }: MailOptions,
): Promise<DeliveryError | number> {
  const { login, from } = settings;
  const password = login ? await readFile(login.passwordFile, "utf8").catch(() => null) : "";
  if (password === null) return temporaryError("cannot read notify-smtp-password-file");
  const message = await compose(summary, { from, to });
  const connection = createConnection(settings);
  const { promise, resolve } = Promise.withResolvers<DeliveryError | number>();
  const timer = setTimeout(resolve, timeoutMillis, temporaryError("the mail server timed out"));
  const onSuccess = (next: () => void) => (error?: SMTPError | null) =>
    error ? resolve(deliveryError(error)) : next();
  const onSent = onSuccess(() => {
    connection.quit();
    resolve(Number.parseInt(`${connection.lastServerResponse}`, 10));
  });
  const send = onSuccess(() => connection.send({ from, to }, message, onSent));
  const auth = login && { user: login.user, pass: password.replace(/\r?\n$/, "") };
  connection.on("error", (error: SMTPError) => resolve(deliveryError(error)));
  connection.connect(auth === null ? send : onSuccess(() => connection.login(auth, send)));
  return promise.finally(() => {
    clearTimeout(timer);
    connection.close();
  });
}

function compose(summary: Summary, addresses: Record<"from" | "to", string>): Promise<Buffer> {
  const lines = summary.lines.map(cleanLine);
  const paragraphs = [lines.join("\n"), cleanText(summary.excerpt), summary.url];
  const composer = new MailComposer({
    ...addresses,
    subject: clip(lines[0] ?? "", LINE_LENGTH_MAX),
    text: `${paragraphs.filter((text) => text !== "").join("\n\n")}\n`,
    // RFC 3834: prevents out-of-office replies.
    headers: { "Auto-Submitted": "auto-generated" },
  });
  return composer.compile().build();
}

function createConnection({ host, port, hasImplicitTls, login }: MailSettings): SMTPConnection {
  // A relay on the same machine usually has a self-signed certificate, or none.
  const isVerified = login !== null || !isLoopback(host);
  return new SMTPConnection({
    host,
    port,
    secure: hasImplicitTls,
    requireTLS: isVerified,
    tls: { rejectUnauthorized: isVerified },
    allowInternalNetworkInterfaces: true,
  });
}

/** A rejected login or sender is temporary, because an administrator can correct the settings. */
function deliveryError(error: SMTPError): DeliveryError {
  const { responseCode: status, response, command = "", message } = error;
  if (!status) {
    // The library appends the server's response to its message.
    const cause = response ? "its response is not SMTP" : clip(cleanLine(message), LINE_LENGTH_MAX);
    return temporaryError(`cannot connect to the mail server: ${cause}`);
  }
  const [verb = ""] = command.split(" ");
  return {
    problem: `the mail server rejected ${REJECTED[verb] ?? "the connection"} with status ${status}`,
    isPermanent: status >= 500 && (verb === "RCPT" || verb === "DATA"),
    retryAfterMillis: 0,
  };
}
