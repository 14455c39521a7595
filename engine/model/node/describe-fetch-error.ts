/** OpenSSL's verification errors for a chain that ends at no trusted certificate. */
const UNKNOWN_CA_CODES: ReadonlySet<string> = new Set([
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_GET_ISSUER_CERT",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
]);

export const isUnknownCa = (code: unknown): boolean => UNKNOWN_CA_CODES.has(String(code));

/** Adds the remedy, if one is known, to the error code of a failed `fetch`. */
export function describeFetchError(code: string): string {
  if (isUnknownCa(code)) {
    return `${code} (for a private CA, start nl with NODE_EXTRA_CA_CERTS set to its PEM file)`;
  }
  if (code === "ERR_PROXY_TUNNEL") {
    return `${code} (the proxy did not open the connection; check HTTPS_PROXY and NO_PROXY)`;
  }
  return code;
}
