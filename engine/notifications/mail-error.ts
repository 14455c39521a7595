import type { SMTPError } from "nodemailer/lib/smtp-connection";
import { cleanLine, clip } from "../lib/text/clean-text.ts";
import { isUnknownCa } from "../model/node/describe-fetch-error.ts";
import { CA_HINT, type MailSettings } from "../model/notifications/notification-settings.ts";
import { type DeliveryError, temporaryError } from "../platform/notifier.ts";

type Session = Pick<MailSettings, "tls"> & {
  readonly auth: { readonly user: string; readonly pass: string } | null;
  /** The server accepted the connection, and has sent nothing. */
  readonly isSilent: boolean;
  /** The connection and the login have succeeded. */
  readonly isSending?: boolean;
  /** The lookup of the server's name has not returned. */
  readonly isResolving?: boolean;
};

const LINE_LENGTH_MAX = 200;
const REPLY_LENGTH_MAX = 500;
/** RFC 5321 §3.8: the server closes the connection, whatever the command. */
const SHUTTING_DOWN = 421;
/** The status with its enhanced code (RFC 3463), which every user may read. */
const STATUS = /^\d{3}(?:[ -][245]\.\d{1,3}\.\d{1,3}\b)?/;

/**
 * What the server has rejected, by the first word of the SMTP command. The reply to RCPT can be
 * about anything: Postfix delays its rejections of the host and the sender until then.
 */
const REJECTED: Readonly<Record<string, string>> = {
  STARTTLS: "STARTTLS",
  AUTH: "the user name or password",
  MAIL: "the email",
  RCPT: "the email",
  DATA: "the message",
};

/** No error is permanent: an administrator can correct the settings of nl or of the server. */
export function mailError(error: SMTPError | "timeout", session: Session): DeliveryError {
  if (session.isSilent && session.tls !== "implicit") {
    const hint = "if its port starts with TLS, use smtps:// in notify-smtp";
    return temporaryError(`the mail server sent no greeting (${hint})`);
  }
  if (error === "timeout") return timeoutError(session);
  const { responseCode, response, command = "" } = error;
  if (!response) return temporaryError(connectionProblem(error, session));
  const reply = clip(cleanLine(withoutPassword(response, session)), REPLY_LENGTH_MAX);
  const [status] = STATUS.exec(response) ?? [];
  if (status === undefined)
    return { ...temporaryError("the mail server's reply is not SMTP"), reply };
  const [verb = ""] = command.split(" ");
  const rejected = REJECTED[verb] ?? "the connection";
  const mayOmitTls = verb === "STARTTLS" && session.auth === null;
  const hint = mayOmitTls ? " (for a relay without TLS, see tls=off in nl help email)" : "";
  const problem = `the mail server rejected ${rejected} with status ${status.replace("-", " ")}${hint}`;
  const isAboutContent = verb === "DATA" && responseCode !== SHUTTING_DOWN;
  return { ...temporaryError(problem), reply, isAboutContent };
}

function timeoutError({ isSending, isResolving }: Session): DeliveryError {
  if (isResolving) return temporaryError("the DNS lookup of the mail server timed out");
  if (!isSending) return temporaryError("the mail server timed out");
  const error = temporaryError("the mail server did not confirm the email in time");
  return { ...error, isUnconfirmed: true };
}

export const hasUnknownCa = (error: SMTPError | "timeout"): boolean =>
  error !== "timeout" && "originalCode" in error && isUnknownCa(error.originalCode);

function connectionProblem(error: SMTPError, { tls }: Session): string {
  const hint = hasUnknownCa(error) ? ` ${CA_HINT}` : "";
  const isPlainPort =
    "originalCode" in error && error.originalCode === "ERR_SSL_WRONG_VERSION_NUMBER";
  return isPlainPort && tls === "implicit"
    ? "the mail server's port does not start with TLS (use smtp:// in notify-smtp)"
    : `cannot connect to the mail server: ${clip(cleanLine(messageOf(error)), LINE_LENGTH_MAX)}${hint}`;
}

/** If a name has several addresses, only the error of each has a message. */
const messageOf = (error: Error): string =>
  error instanceof AggregateError ? error.errors.map(messageOf).join(", ") : error.message;

/** A server may quote the command that it rejects, and the reply is stored. */
function withoutPassword(reply: string, { auth }: Session): string {
  if (auth === null || auth.pass === "") return reply;
  const sent = [`\0${auth.user}\0${auth.pass}`, auth.pass].map((one) =>
    Buffer.from(one).toBase64(),
  );
  return [...sent, auth.pass].reduce((text, one) => text.replaceAll(one, "***"), reply);
}
