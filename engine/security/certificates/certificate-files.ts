import { createPrivateKey, sign, verify, X509Certificate } from "node:crypto";
import { chmod, mkdir, open, readFile, rename } from "node:fs/promises";
import { dirname, join } from "node:path";
import { err, ok, type Result } from "../../lib/result.ts";
import type { UnixMillis } from "../../model/ids.ts";
import type { Authority, KeyedCertificate } from "./certificates.ts";

/**
 * What a process needs to prove who it is and to check the others. `caPem` has every authority that it
 * trusts: two while one takes the place of the other.
 */
export type TlsIdentity = KeyedCertificate & { readonly caPem: string };

export type CertificatePaths = { readonly certificate: string; readonly key: string };

export type CertificateFileError =
  /** Also unwritable. `cause` is what the system threw. */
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

/** Writes `ca.pem` and `ca-key.pem`. Servers hold the key; workers never get it. */
export const saveAuthority = (
  directory: string,
  authority: KeyedCertificate,
): Promise<Result<void, CertificateFileError>> =>
  saveKeyedCertificate(pathsIn(directory, "ca"), authority);

/** Writes the node's or client's pair and the CA's certificate beside it. */
export async function saveIdentity(
  directory: string,
  holder: "node" | "client",
  identity: TlsIdentity,
): Promise<Result<void, CertificateFileError>> {
  const ca = await saveFile(join(directory, CERTIFICATE_FILES.ca.certificate), identity.caPem);
  return ca.ok ? saveKeyedCertificate(pathsIn(directory, holder), identity) : ca;
}

/** Reads the CA that signs, with its key, and checks that they belong together. */
export async function loadAuthority(
  directory: string,
  now: UnixMillis,
): Promise<Result<Authority, CertificateFileError>> {
  const all = await loadAuthorities(directory, now);
  if (!all.ok) return all;
  const [signing] = all.value;
  return signing === undefined ? err(malformed(directory)) : ok(signing);
}

/** All authorities of which the key is there: the first signs, the others are trusted beside it. */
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

/** Reads the node's pair with the CA, and checks that all three belong together. */
export const loadNodeIdentity = (
  directory: string,
  now: UnixMillis,
): Promise<Result<TlsIdentity, CertificateFileError>> => loadIdentity(directory, "node", now);

export const loadClientIdentity = (
  directory: string,
  now: UnixMillis,
): Promise<Result<TlsIdentity, CertificateFileError>> => loadIdentity(directory, "client", now);

/**
 * Any certificate with its key, of whatever authority; it may have expired. A file may hold several
 * keys: a process that ended while it wrote a new pair has left the old key there, too.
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

async function loadIdentity(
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
 * Whenever the process ends in between, the certificate that is there has its key: the new key comes
 * first, beside the old one, which goes last.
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

/** A file is there whole or not at all, and never readable by others, not even for a moment. */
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
    const text = await readFile(path, "utf8");
    // Some editors begin a file so, and TLS would not see the first certificate in it.
    return ok(text.replace(/^\uFEFF/, ""));
  } catch (cause) {
    return err({ kind: "unreadable", path, cause });
  }
}

function parse(certificatePem: string): X509Certificate | null {
  try {
    return new X509Certificate(certificatePem);
  } catch {
    return null;
  }
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----\n?/g;
const KEY = /-----BEGIN ([A-Z ]*PRIVATE KEY)-----[^-]*-----END \1-----\n?/g;

/** The certificates that stand in a file one after the other. */
export const certificatesIn = (pem: string): readonly string[] => pem.match(CERTIFICATE) ?? [];

const keysIn = (pem: string): readonly string[] => pem.match(KEY) ?? [];

/** Null: one of them is none. Each vouches for itself: the only way to notice a rotten bit. */
function authoritiesIn(caPem: string): readonly X509Certificate[] | null {
  const all = certificatesIn(caPem).map(parse);
  const whole = all.filter((ca) => ca !== null && isSignedBy(ca, ca)) as X509Certificate[];
  return all.length > 0 && whole.length === all.length ? whole : null;
}

/** Whether one of the authorities in `caPem` has made the certificate. */
export const isTrusted = (certificate: X509Certificate, caPem: string): boolean =>
  authoritiesIn(caPem)?.some((ca) => isSignedBy(certificate, ca)) ?? false;

/** Also false when one of them is too rotten to be looked at. */
function isSignedBy(certificate: X509Certificate, authority: X509Certificate): boolean {
  try {
    return certificate.checkIssued(authority) && certificate.verify(authority.publicKey);
  } catch {
    return false;
  }
}

export function isPair({ certificatePem, keyPem }: KeyedCertificate): boolean {
  const certificate = parse(certificatePem);
  return certificate !== null && belongs(certificate, keyPem) === true;
}

const PROBE = new TextEncoder().encode("does this key belong to its certificate?");

/** By a signature: a key with a rotten secret still carries the public half that it had. */
function belongs(certificate: X509Certificate, keyPem: string): boolean | null {
  try {
    const signature = sign("sha256", PROBE, createPrivateKey(keyPem));
    return verify("sha256", PROBE, certificate.publicKey, signature);
  } catch {
    return null;
  }
}
