/**
 * A user name needs no quoting in a file name, a shell word, a comma-separated list or the path of
 * a URI. It is case-sensitive, and `PREFIX:` names the issuer that the user comes from.
 */
const USER_NAME = /^(?:[a-z][a-z0-9-]{0,19}:)?[A-Za-z0-9%][\w.@+~%-]*$/;
const PREFIX = /^[a-z][a-z0-9-]{0,19}$/;

/** Leaves space for a hash in a file name of 255 bytes. */
export const USER_NAME_LENGTH_MAX = 160;

export const isUserName = (text: string): boolean =>
  text.length <= USER_NAME_LENGTH_MAX && USER_NAME.test(text);

export const isUserPrefix = (text: string): boolean => PREFIX.test(text);

/**
 * The user name for an issuer's claim; null if the claim is empty or too long. The mapping is
 * reversible, so two identities never share a name: `/` becomes `~`, and every other unsafe
 * character, including `~`, `%` and the `:` of a prefix, is percent-encoded.
 */
export function userNameOf(prefix: string, claim: string): string | null {
  // UTF-8 has the same bytes for all unpaired surrogates.
  if (!claim.isWellFormed()) return null;
  const safe = claim.replace(/^[^A-Za-z0-9]|[^\w.@+/-]/gu, percentEncoded).replaceAll("/", "~");
  const name = prefix === "" ? safe : `${prefix}:${safe}`;
  return isUserName(name) ? name : null;
}

const percentEncoded = (character: string): string =>
  Buffer.from(character).toString("hex").toUpperCase().replace(/../g, "%$&");
