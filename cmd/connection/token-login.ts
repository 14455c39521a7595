import { certifyToken, trustNode } from "../../engine/client/log-in.ts";
import { tryParseJson } from "../../engine/lib/text/try-parse-json.ts";
import type { NlError } from "../../engine/model/error-code.ts";
import { createKeyRequest } from "../../engine/security/certificates/certificates.ts";
import { NlFailure, nlFailure } from "../cli/nl-failure.ts";

export type TokenLogin = {
  readonly addresses: readonly string[];
  readonly credentials: { readonly ca: string; readonly cert: string; readonly key: string };
};

/** By default, a node's HTTPS port is its gRPC port plus this. */
const HTTPS_OFFSET = 10;

/**
 * Exchanges an API token for a certificate that stays in memory. The token names the fingerprint of
 * its CA, so no other server can receive it. `given` are gRPC addresses, and `urls` is NL_URL.
 */
export async function logInWithToken(
  token: string,
  { given, urls }: { readonly given: readonly string[]; readonly urls: string },
): Promise<TokenLogin> {
  const fingerprint = fingerprintIn(token);
  const { requestPem, keyPem: key } = await createKeyRequest();
  let failure: NlError | null = null;
  for (const server of httpsAddresses(given, urls)) {
    const trust = await trustNode(server, fingerprint);
    if (!trust.ok) {
      failure ??= { ...trust.error, hint: CHECK_ADDRESS };
      continue;
    }
    const login = await certifyToken(server, { trust: trust.value, token, requestPem });
    if (login.ok) {
      const { caPem: ca, certificatePem: cert, addresses } = login.value;
      return { addresses: given.length > 0 ? given : addresses, credentials: { ca, cert, key } };
    }
    failure = login.error;
  }
  if (failure !== null) throw new NlFailure(failure);
  throw nlFailure("no_cluster", "NL_TOKEN is set, but no server", "set NL_ADDR=HOST:7171");
}

const CHECK_ADDRESS = `check NL_ADDR and NL_TOKEN; if the HTTPS port is not the gRPC port plus ${HTTPS_OFFSET}, set NL_URL`;

function fingerprintIn(token: string): string {
  const [header = ""] = token.split(".");
  const { kid } = Object(tryParseJson(Buffer.from(header, "base64url").toString()));
  if (typeof kid === "string" && /^[\w-]+\.[\w-]+\.[\w-]+$/.test(token)) return kid;
  const hint = "set it to the whole output of nl token create";
  throw nlFailure("unauthenticated", "NL_TOKEN is not an API token", hint);
}

function httpsAddresses(given: readonly string[], urls: string): readonly string[] {
  const named = urls
    .split(",")
    .flatMap((text) => URL.parse(text.trim()) ?? [])
    .filter(({ protocol }) => protocol === "https:")
    .map(({ hostname, port }) => `${hostname}:${port || 443}`);
  const usual = given.map((one) => one.replace(/\d+$/, (port) => `${Number(port) + HTTPS_OFFSET}`));
  return named.length > 0 ? named : usual;
}
