import { readFile } from "node:fs/promises";
import { connect, isIP, type Socket } from "node:net";
import { hostname } from "node:os";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import MailComposer from "nodemailer/lib/mail-composer";
import SMTPConnection, { type SMTPError } from "nodemailer/lib/smtp-connection";
import { isLoopback } from "../model/node/is-loopback.ts";
import type { MailSettings } from "../model/notifications/notification-settings.ts";
import { type DeliveryError, temporaryError } from "../platform/notifier.ts";
import { hasUnknownCa, mailError } from "./mail-error.ts";
import type { Mail } from "./mail-text.ts";

type MailOptions = {
  readonly to: string;
  readonly settings: MailSettings;
  /** Tried if this machine does not trust the server. */
  readonly ca?: readonly string[] | undefined;
  /** For the whole SMTP session. */
  readonly timeoutMillis: number;
};

/** A name with a dot that is neither an address nor valid only on this machine or network. */
const PUBLIC_NAME =
  /^(?!localhost\.)[\w.-]+\.(?!(?:local|localdomain|localhost|internal|lan)$)[a-z][a-z\d-]*$/i;

/** By default an address is abandoned after 250 ms, which a distant server or one lost packet exceeds. */
const EACH_ADDRESS = { autoSelectFamily: true, autoSelectFamilyAttemptTimeout: 5_000 };

/** Sends one plain-text message over a connection of its own. Returns the status on success. */
export const sendMail = (mail: Mail, options: MailOptions): Promise<DeliveryError | number> =>
  sendTrusting(mail, options, null);

/** `trusted` replaces the CAs of this machine. */
async function sendTrusting(
  mail: Mail,
  { to, settings, ca, timeoutMillis }: MailOptions,
  trusted: readonly string[] | null,
): Promise<DeliveryError | number> {
  const giveUpAt = performance.now() + timeoutMillis;
  const { login, from, tls } = settings;
  const password = login ? await readFile(login.passwordFile, "utf8").catch(() => null) : "";
  if (password === null) return temporaryError("cannot read notify-smtp-password-file");
  const auth = login && { user: login.user, pass: password.replace(/\r?\n$/, "") };
  // RFC 3834: prevents out-of-office replies.
  const headers = { "Auto-Submitted": "auto-generated" };
  const message = await new MailComposer({ ...mail, from, to, headers }).compile().build();
  const socket = openSocket(settings, trusted);
  const connection = createConnection(socket, settings, trusted);
  const { promise, resolve } = Promise.withResolvers<DeliveryError | number | "untrusted">();
  let isSending = false;
  let isResolving = isIP(settings.host) === 0;
  for (const event of ["lookup", "connect"])
    socket.once(event, () => {
      isResolving = false;
    });
  const fail = (error: SMTPError | "timeout"): void => {
    const isSilent = connection.stage === "connected" && !connection.lastServerResponse;
    const mayRetry = ca !== undefined && hasUnknownCa(error);
    resolve(
      mayRetry ? "untrusted" : mailError(error, { tls, auth, isSilent, isSending, isResolving }),
    );
  };
  const timer = setTimeout(fail, timeoutMillis, "timeout");
  const onSuccess = (next: () => void) => (error?: SMTPError | null) =>
    error ? fail(error) : next();
  const onSent = onSuccess(() => {
    connection.quit();
    resolve(Number.parseInt(`${connection.lastServerResponse}`, 10));
  });
  const send = onSuccess(() => {
    isSending = true;
    connection.send({ from, to }, message, onSent);
  });
  connection.on("error", fail);
  const onConnectError = (error: NodeJS.ErrnoException): void =>
    fail(Object.assign(error, { originalCode: error.code }));
  socket.on("error", onConnectError);
  socket.once(tls === "implicit" ? "secureConnect" : "connect", () => {
    socket.off("error", onConnectError);
    connection.connect(auth === null ? send : onSuccess(() => connection.login(auth, send)));
  });
  const result = await promise.finally(() => {
    clearTimeout(timer);
    connection.close();
    if (connection.stage === "init") socket.destroy();
  });
  if (result !== "untrusted") return result;
  const leftMillis = Math.max(1, giveUpAt - performance.now());
  return sendTrusting(mail, { to, settings, timeoutMillis: leftMillis }, ca ?? null);
}

/** Strict servers reject a greeting with an address, or with a name that has no domain. */
export const greetingName = (
  { helo, from }: Pick<MailSettings, "helo" | "from">,
  ownName: string,
): string =>
  helo ??
  [ownName, from.slice(from.indexOf("@") + 1)].find((name) => PUBLIC_NAME.test(name)) ??
  ownName;

/** Nodemailer would query DNS itself, and read /etc/hosts only if that finds nothing. */
function openSocket(settings: MailSettings, ca: readonly string[] | null): Socket {
  const { host, port, tls } = settings;
  const address = { host, port, ...EACH_ADDRESS };
  if (tls !== "implicit") return connect(address);
  const serverName = isIP(host) === 0 && { servername: host };
  return connectTls({ ...address, ...serverName, ...tlsOptions(settings, ca) });
}

function createConnection(
  socket: Socket,
  settings: MailSettings,
  ca: readonly string[] | null,
): SMTPConnection {
  const { host, port, tls } = settings;
  return new SMTPConnection({
    connection: socket,
    host,
    port,
    name: greetingName(settings, hostname()),
    secure: tls === "implicit",
    secured: tls === "implicit",
    requireTLS: isVerified(settings),
    ignoreTLS: !isVerified(settings) && tls === "off",
    tls: tlsOptions(settings, ca),
  });
}

const tlsOptions = (settings: MailSettings, ca: readonly string[] | null): ConnectionOptions => ({
  rejectUnauthorized: isVerified(settings),
  ...(ca && { ca: [...ca] }),
});

/** A relay on the same machine usually has a self-signed certificate, or none. */
const isVerified = ({ host, tls, login }: MailSettings): boolean =>
  login !== null || (tls !== "off" && !isLoopback(host));
