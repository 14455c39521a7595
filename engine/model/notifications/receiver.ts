import { SENDMAIL } from "./account-mail.ts";
/** What the `to` of a notification names. */
export type Receiver =
  | { readonly kind: "command" }
  | { readonly kind: "webhook"; readonly url: URL }
  /** A webhook whose URL is the value of this secret. */
  | { readonly kind: "secret"; readonly name: string }
  | { readonly kind: "mail"; readonly address: string; readonly domain: string };

/** As in `Notify`, but an absent option is empty or 0. */
export type DefaultReceiver = {
  readonly to: string;
  readonly format: string;
  readonly secret: string;
  readonly output: number;
};

export const TO_COMMAND = "command";
/** The only target of a job that notifies nobody, not even the default receivers. */
export const TO_NONE = "none";
export const MAILTO = "mailto:";
const SECRET = "secret:";

/** Without quotes, `%` and `!`, with which a mail server may route to another domain. */
const MAIL_ADDRESS = /^\w[\w.+'=-]{0,63}@(?:[a-z\d-]{1,63}\.){0,8}[a-z\d-]{1,63}$/i;

/** Whether the target gets emails, from the mail server or from a node's `sendmail`. */
export const getsMail = (to: string): boolean => to.startsWith(MAILTO) || to.startsWith(SENDMAIL);

export const isMailAddress = (text: string): boolean => MAIL_ADDRESS.test(text);

export function parseReceiver(to: string): Receiver | null {
  if (to === TO_COMMAND) return { kind: "command" };
  if (to.startsWith(SECRET)) return { kind: "secret", name: to.slice(SECRET.length) };
  if (to.startsWith(MAILTO)) {
    const address = to.slice(MAILTO.length);
    const domain = address.slice(address.indexOf("@") + 1).toLowerCase();
    return isMailAddress(address) ? { kind: "mail", address, domain } : null;
  }
  const url = URL.canParse(to) ? new URL(to) : null;
  return url !== null && /^https?:$/.test(url.protocol) ? { kind: "webhook", url } : null;
}

/** The targets that have a receiver. */
export const withoutNone = <Target extends { readonly to: string }>(
  targets: readonly Target[],
): readonly Target[] => targets.filter(({ to }) => to !== TO_NONE);

/** The name of the secret that holds the receiver's URL; empty if there is none. */
export const urlSecretOf = (to: string): string =>
  to.startsWith(SECRET) ? to.slice(SECRET.length) : "";

/** For the owner. Of a URL, which may contain a token, it has only the host. */
export function receiverName(to: string): string {
  const receiver = parseReceiver(to);
  return receiver?.kind === "webhook" ? receiver.url.host : to;
}

/** For logs and other users. Of an email address it has only the domain. */
export function publicReceiverName(to: string): string {
  const receiver = parseReceiver(to);
  return receiver?.kind === "mail" ? `@${receiver.domain}` : receiverName(to);
}
