import { createPrivateKey, sign, verify, X509Certificate } from "node:crypto";
import { chmod, mkdir, open, readFile, rename } from "node:fs/promises";
import { dirname, join } from "node:path";
import { err, ok, orNull, type Result } from "../../lib/result.ts";
import { decodeText } from "../../lib/text/decode-text.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Authority, KeyedCertificate } from "./certificates.ts";

/**
 * What a process needs to authenticate itself and verify others. `caPem` contains every trusted
 * CA, which is two during a CA rotation.
 */
export type TlsIdentity = KeyedCertificate & { readonly caPem: string };

export type CertificatePaths = { readonly certificate: string; readonly key: string };

export type CertificateFileError =
  /** Also used for write errors. `cause` is the system error. */
  | { readonly kind: "unreadable"; readonly path: string; readonly cause: unknown }
  | { readonly kind: "malformed"; readonly path: string }
  | { readonly kind: "expired"; readonly path: string; readonly at: UnixMillis }
  | { readonly kind: "key-mismatch"; readonly path: string }
  | { readonly kind: "other-authority"; readonly path: string };

export const CERTIFICATE_FILES = {
  ca: { certificate: "ca.pem", key: "ca-key.pem" },
  node: { certificate: "node.pem", key: "node-key.pem" },
  client: { certificate: "client.pem", key: "client-key.pem" },
} as const;

export const certificateDirectory = (nodeDirectory: string): string => join(nodeDirectory, "certs");

type Holder = keyof typeof CERTIFICATE_FILES;

export const pathsIn = (directory: string, holder: Holder): CertificatePaths => ({
  certificate: join(directory, CERTIFICATE_FILES[holder].certificate),
  key: join(directory, CERTIFICATE_FILES[holder].key),
});

/**
 * Writes `ca.pem` and `ca-key.pem`. Only servers have the key. Earlier keys stay at
 * the end of the file: nothing trusts them, but they decrypt the secrets of older snapshots.
 */
export async function saveAuthority(
  directory: string,
  { certificatePem, keyPem }: KeyedCertificate,
): Promise<Result<void, CertificateFileError>> {
  const paths = pathsIn(directory, "ca");
  const before = await read(paths.key);
  const keys = new Set(keysIn(keyPem + (before.ok ? before.value : "")));
  const saved = await saveFile(paths.key, [...keys].join(""));
  return saved.ok ? saveFile(paths.certificate, certificatePem) : saved;
}

/** The contents of `ca-key.pem`: the keys of the current CAs, then those of earlier ones. */
export const readAuthorityKeys = (
  directory: string,
): Promise<Result<string, CertificateFileError>> => read(pathsIn(directory, "ca").key);

/** Writes the certificate and key of a node or client, and the CA certificate. */
export async function saveIdentity(
  directory: string,
  holder: "node" | "client",
  identity: TlsIdentity,
): Promise<Result<void, CertificateFileError>> {
  const ca = await saveFile(join(directory, CERTIFICATE_FILES.ca.certificate), identity.caPem);
  return ca.ok ? saveKeyedCertificate(pathsIn(directory, holder), identity) : ca;
}

/** Reads the signing CA and its key, and checks that they match. */
export async function loadAuthority(
  directory: string,
  now: UnixMillis,
): Promise<Result<Authority, CertificateFileError>> {
  const all = await loadAuthorities(directory, now);
  if (!all.ok) return all;
  const [signing] = all.value;
  return signing === undefined ? err(malformed(directory)) : ok(signing);
}

/** Reads every CA whose key is present. The first one signs; the others are only trusted. */
export async function loadAuthorities(
  directory: string,
  now: UnixMillis,
): Promise<Result<readonly Authority[], CertificateFileError>> {
  const signing = await loadPair(directory, "ca", now);
  if (!signing.ok) return signing;
  const keys = await read(join(directory, CERTIFICATE_FILES.ca.key));
  if (!keys.ok) return keys;
  const authorities: Authority[] = [];
  for (const certificatePem of certificatesIn(signing.value.certificatePem)) {
    const certificate = parse(certificatePem);
    const clusterId = /^O=(.+)$/m.exec(certificate?.subject ?? "")?.[1];
    if (certificate === null || clusterId === undefined) return err(malformed(directory));
    const keyPem = keysIn(keys.value).find((key) => belongs(certificate, key));
    if (keyPem !== undefined) authorities.push({ clusterId, certificatePem, keyPem });
  }
  return ok(authorities);
}

const malformed = (directory: string): CertificateFileError => ({
  kind: "malformed",
  path: join(directory, CERTIFICATE_FILES.ca.certificate),
});

/** Reads the node's certificate, its key and the CA, and checks that they match. */
export const loadNodeIdentity = (
  directory: string,
  now: UnixMillis,
): Promise<Result<TlsIdentity, CertificateFileError>> => loadIdentity(directory, "node", now);

/**
 * Reads a certificate and its key, without checking its issuer or expiry. The key file may also
 * contain the old key, if a process died while writing a new pair.
 */
export async function loadKeyedCertificate(
  paths: CertificatePaths,
): Promise<Result<KeyedCertificate, CertificateFileError>> {
  const certificatePem = await read(paths.certificate);
  if (!certificatePem.ok) return certificatePem;
  const keyPem = await read(paths.key);
  if (!keyPem.ok) return keyPem;
  const certificate = parse(certificatePem.value);
  if (certificate === null) return err({ kind: "malformed", path: paths.certificate });
  const keys = keysIn(keyPem.value).map((key) => ({ key, matches: belongs(certificate, key) }));
  const own = keys.find(({ matches }) => matches === true);
  if (own !== undefined) return ok({ certificatePem: certificatePem.value, keyPem: own.key });
  const isReadable = keys.some(({ matches }) => matches === false);
  return err({ kind: isReadable ? "key-mismatch" : "malformed", path: paths.key });
}

export async function loadIdentity(
  directory: string,
  holder: "node" | "client",
  now: UnixMillis,
): Promise<Result<TlsIdentity, CertificateFileError>> {
  const pair = await loadPair(directory, holder, now);
  if (!pair.ok) return pair;
  const caPath = join(directory, CERTIFICATE_FILES.ca.certificate);
  const caPem = await read(caPath);
  if (!caPem.ok) return caPem;
  const authorities = authoritiesIn(caPem.value);
  if (authorities === null) return err({ kind: "malformed", path: caPath });
  const leaf = parse(pair.value.certificatePem);
  if (leaf === null || !authorities.some((ca) => isSignedBy(leaf, ca))) {
    const path = join(directory, CERTIFICATE_FILES[holder].certificate);
    return err({ kind: "other-authority", path });
  }
  return ok({ ...pair.value, caPem: caPem.value });
}

async function loadPair(
  directory: string,
  holder: Holder,
  now: UnixMillis,
): Promise<Result<KeyedCertificate, CertificateFileError>> {
  const paths = pathsIn(directory, holder);
  const pair = await loadKeyedCertificate(paths);
  if (!pair.ok) return pair;
  const { validToDate } = new X509Certificate(pair.value.certificatePem);
  const at = validToDate.getTime() as UnixMillis;
  return at <= now ? err({ kind: "expired", path: paths.certificate, at }) : pair;
}

/**
 * Crash-safe: the certificate on disk always has its key. The new key is added next to the old one
 * first, and the old one is removed last.
 */
export async function saveKeyedCertificate(
  paths: CertificatePaths,
  pair: KeyedCertificate,
): Promise<Result<void, CertificateFileError>> {
  const before = await read(paths.key);
  const both = before.ok && before.value !== pair.keyPem ? pair.keyPem + before.value : pair.keyPem;
  const key = await saveFile(paths.key, both);
  if (!key.ok) return key;
  const certificate = await saveFile(paths.certificate, pair.certificatePem);
  if (!certificate.ok || both === pair.keyPem) return certificate;
  return saveFile(paths.key, pair.keyPem);
}

/** Writes a file atomically. It is never readable by other users, even briefly. */
export async function saveFile(
  path: string,
  text: string,
): Promise<Result<void, CertificateFileError>> {
  const temporary = `${path}.new`;
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    const file = await open(temporary, "w", 0o600);
    try {
      await file.writeFile(text);
      await file.sync();
    } finally {
      await file.close();
    }
    await chmod(temporary, 0o600);
    await rename(temporary, path);
    return ok(undefined);
  } catch (cause) {
    return err({ kind: "unreadable", path, cause });
  }
}

async function read(path: string): Promise<Result<string, CertificateFileError>> {
  try {
    return ok(decodeText(await readFile(path)));
  } catch (cause) {
    return err({ kind: "unreadable", path, cause });
  }
}

function parse(certificatePem: string): X509Certificate | null {
  return orNull(() => new X509Certificate(certificatePem));
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----\n?/g;
const KEY = /-----BEGIN ([A-Z ]*PRIVATE KEY)-----[^-]*-----END \1-----\n?/g;

/** Splits a PEM file into its certificates. */
export const certificatesIn = (pem: string): readonly string[] => pem.match(CERTIFICATE) ?? [];

export const keysIn = (pem: string): readonly string[] => pem.match(KEY) ?? [];

/**
 * Returns null if any is invalid. Checking the self-signature is the only way to detect bit rot.
 */
function authoritiesIn(caPem: string): readonly X509Certificate[] | null {
  const all = certificatesIn(caPem).map(parse);
  const whole = all.filter((ca) => ca !== null && isSignedBy(ca, ca)) as X509Certificate[];
  return all.length > 0 && whole.length === all.length ? whole : null;
}

/** Whether one of the CAs in `caPem` issued the certificate. */
export const isTrusted = (certificate: X509Certificate, caPem: string): boolean =>
  authoritiesIn(caPem)?.some((ca) => isSignedBy(certificate, ca)) ?? false;

/** Also returns false if either certificate is too corrupt to parse. */
function isSignedBy(certificate: X509Certificate, authority: X509Certificate): boolean {
  const check = () => certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
  return orNull(check) ?? false;
}

export function isPair({ certificatePem, keyPem }: KeyedCertificate): boolean {
  const certificate = parse(certificatePem);
  return certificate !== null && belongs(certificate, keyPem) === true;
}

const PROBE = new TextEncoder().encode("does this key belong to its certificate?");

/** Tests a signature, because a key with a corrupt private part still has its public part. */
function belongs(certificate: X509Certificate, keyPem: string): boolean | null {
  return orNull(() => {
    const signature = sign("sha256", PROBE, createPrivateKey(keyPem));
    return verify("sha256", PROBE, certificate.publicKey, signature);
  });
}
