/** The start of an invitation's token ID. */
export const INVITATION_PREFIX = "invite-";

/** Whether a credential's record is that of an invitation. */
export const isInvitation = ({ id }: { readonly id: string }): boolean =>
  id.startsWith(`token/${INVITATION_PREFIX}`);

/** What a link carries in its fragment, which browsers, scanners and proxies never send or log. */
export type Invitation = {
  /** Of the cluster's CA. */
  readonly fingerprint: string;
  readonly token: string;
  /** The HTTPS address of a server, if the link itself leads to a proxy or to plain HTTP. */
  readonly server?: string | undefined;
};

const FRAGMENT = /^#invite=([\w-]{43})\.([\w-]+\.[\w-]+\.[\w-]{86})(?:&server=([\w.:[\]-]+))?$/;

export const invitationLink = (
  dashboard: string,
  { fingerprint, token, server }: Invitation,
): string =>
  `${dashboard.replace(/(?<!\/)\/+$/, "")}/#invite=${fingerprint}.${token}${server ? `&server=${server}` : ""}`;

/** Also true for a link that has been cut off. */
export const hasInvitation = (link: string): boolean => link.includes("#invite=");

/** Null unless the fragment is whole. */
export function parseInvitation(fragment: string): Invitation | null {
  const [, fingerprint, token, server] = FRAGMENT.exec(fragment) ?? [];
  return fingerprint === undefined || token === undefined ? null : { fingerprint, token, server };
}
