import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import type { X509CertificateGenerator } from "@peculiar/x509";
import { err, ok, type Result } from "../../lib/result.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import { formatPrincipal, isName, type PersonalBinding, type Role } from "../identity.ts";
import { maxRoleAttribute, type NamedToken, tokenAttribute } from "../presented-credential.ts";
import { isUserName } from "../user-name.ts";
import { CLUSTER_SERVER_NAME, NOMAD_LITE_SERVER_NAME, nodeServerName } from "./server-name.ts";

/** A certificate and its private key, both PEM. */
export type KeyedCertificate = { readonly certificatePem: string; readonly keyPem: string };

/** A cluster's certificate authority. Its key can issue certificates for nodes and users. */
export type Authority = KeyedCertificate & { readonly clusterId: string };

export type NameError = { readonly kind: "invalid-name"; readonly name: string };

export type RequestError = { readonly kind: "bad-request"; readonly detail: string };

type X509 = typeof import("@peculiar/x509");
type CreateParams = Parameters<typeof X509CertificateGenerator.create>[0];
type Extensions = NonNullable<CreateParams["extensions"]>;

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const DAY_MILLIS = 24 * 60 * 60 * 1000;
/** RFC 5280, appendix A. The name is only for display: the identity is the URI. */
const COMMON_NAME_LENGTH_MAX = 64;
const AUTHORITY_DAYS = 3650;
/** As long as the CA, so certificates that are never renewed last as long as possible. */
const LEAF_DAYS = AUTHORITY_DAYS;
export const LEAF_MILLIS = LEAF_DAYS * DAY_MILLIS;
/** Makes a new certificate valid even where a clock is, or just was, off by a time zone. */
const BACKDATED_MILLIS = DAY_MILLIS;

/** Creates the CA of a new cluster: ECDSA P-256, valid for 10 years, for leaf certificates only. */
export async function createAuthority(options: {
  readonly clusterId: string;
  readonly now: UnixMillis;
}): Promise<Result<Authority, NameError>> {
  const { clusterId, now } = options;
  if (!isName(clusterId)) return err({ kind: "invalid-name", name: clusterId });
  const x509 = await loadX509();
  const keys = await generateKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: [{ CN: ["nl cluster authority"] }, { O: [clusterId] }],
    keys,
    signingAlgorithm: ALGORITHM,
    serialNumber: serialNumber(),
    ...validity(now, AUTHORITY_DAYS * DAY_MILLIS),
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(
        x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign,
        true,
      ),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return ok({ clusterId, certificatePem: pem(certificate), keyPem: await privatePem(keys) });
}

/**
 * A node's certificate, for both ends of a connection. `addresses` are the hosts (names or IP
 * literals, no ports) under which it is reached; its identity is the SPIFFE URI alone.
 */
export async function issueNodeCertificate(
  authority: Authority,
  node: NodeNames,
): Promise<Result<KeyedCertificate, NameError>> {
  if (!isName(node.nodeId)) return err({ kind: "invalid-name", name: node.nodeId });
  return ok(await issueKeyed(authority, await nodeLeaf(authority, node)));
}

/** Creates a key and a certificate signing request. The key never leaves its creator. */
export async function createKeyRequest(): Promise<{
  readonly requestPem: string;
  readonly keyPem: string;
}> {
  const x509 = await loadX509();
  const keys = await generateKeys();
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    keys,
    signingAlgorithm: ALGORITHM,
  });
  return { requestPem: pem(request), keyPem: await privatePem(keys) };
}

/**
 * Issues a certificate with the names that the cluster has chosen. Only the public key and the
 * proof of possession are taken from the request.
 */
export async function certifyNode(
  authority: Authority,
  node: NodeNames & { readonly requestPem: string },
): Promise<Result<string, NameError | RequestError>> {
  if (!isName(node.nodeId)) return err({ kind: "invalid-name", name: node.nodeId });
  const publicKey = await readRequest(node.requestPem);
  if (!publicKey.ok) return publicKey;
  return ok(await issueLeaf(authority, await nodeLeaf(authority, node), publicKey.value));
}

/** The same for a user certificate. */
export async function certifyClient(
  authority: Authority,
  client: ClientNames & { readonly requestPem: string },
): Promise<Result<string, NameError | RequestError>> {
  if (!isUserName(client.user)) return err({ kind: "invalid-name", name: client.user });
  const publicKey = await readRequest(client.requestPem);
  if (!publicKey.ok) return publicKey;
  return ok(await issueLeaf(authority, await clientLeaf(authority, client), publicKey.value));
}

type ClientNames = {
  readonly user: string;
  readonly role: Role;
  readonly maxRole?: Role | undefined;
  readonly token?: NamedToken | undefined;
  readonly now: UnixMillis;
  /** Defaults to the lifetime of the CA. */
  readonly lifetimeMillis?: number;
};

type NodeNames = {
  readonly nodeId: NodeId;
  /** Marks a worker node, which may not use Raft. */
  readonly isWorker?: boolean;
  /** A user holds its key, so it is valid only for a client, and has no name of a server. */
  readonly personal?: PersonalBinding | undefined;
  readonly addresses: readonly string[];
  readonly now: UnixMillis;
};

/** A hostile request costs one failed parse. The receiver limits its size. */
export async function readRequest(requestPem: string): Promise<Result<CryptoKey, RequestError>> {
  const x509 = await loadX509();
  try {
    const request = new x509.Pkcs10CertificateRequest(requestPem);
    const publicKey = await request.publicKey.export(ALGORITHM, ["verify"]);
    if (await request.verify()) return ok(publicKey);
    return err({ kind: "bad-request", detail: "its signature does not match its key" });
  } catch (cause) {
    return err({ kind: "bad-request", detail: `not an ECDSA P-256 request (${String(cause)})` });
  }
}

async function nodeLeaf(authority: Authority, node: NodeNames): Promise<Leaf> {
  const x509 = await loadX509();
  const clusterNames = [CLUSTER_SERVER_NAME, NOMAD_LITE_SERVER_NAME];
  const { nodeId, personal } = node;
  const hosts = personal ? [] : [...clusterNames, "localhost", "127.0.0.1", ...node.addresses];
  const names = [...new Set([nodeServerName(nodeId), ...hosts])].map((host) =>
    isIP(host) === 0
      ? ({ type: "dns", value: host } as const)
      : ({ type: "ip", value: host } as const),
  );
  const kind = node.isWorker === true ? "worker" : "node";
  const path = personal ? formatPrincipal({ kind: "node", nodeId, personal }) : `${kind}/${nodeId}`;
  const uri = `spiffe://${authority.clusterId}/${path}`;
  const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;
  return {
    now: node.now,
    lifetimeMillis: LEAF_MILLIS,
    subject: [{ CN: [node.nodeId] }, { O: [authority.clusterId] }],
    extensions: [
      new x509.SubjectAlternativeNameExtension([{ type: "url", value: uri }, ...names]),
      new x509.ExtendedKeyUsageExtension(personal ? [clientAuth] : [serverAuth, clientAuth]),
    ],
  };
}

/** Issues a user certificate. It is client-only, so it can never serve or impersonate a node. */
export async function issueClientCertificate(
  authority: Authority,
  client: ClientNames,
): Promise<Result<KeyedCertificate, NameError>> {
  if (!isUserName(client.user)) return err({ kind: "invalid-name", name: client.user });
  return ok(await issueKeyed(authority, await clientLeaf(authority, client)));
}

async function clientLeaf(authority: Authority, client: ClientNames): Promise<Leaf> {
  const x509 = await loadX509();
  const uri = `spiffe://${authority.clusterId}/user/${client.user}`;
  return {
    now: client.now,
    lifetimeMillis: client.lifetimeMillis ?? LEAF_MILLIS,
    subject: [
      { CN: [client.user.slice(0, COMMON_NAME_LENGTH_MAX)] },
      { O: [authority.clusterId] },
      { OU: [client.role] },
      ...maxRoleAttribute(client.maxRole),
      ...tokenAttribute(client.token),
    ],
    extensions: [
      new x509.SubjectAlternativeNameExtension([{ type: "url", value: uri }]),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth]),
    ],
  };
}

type Leaf = {
  readonly now: UnixMillis;
  readonly lifetimeMillis: number;
  readonly subject: Record<string, string[]>[];
  readonly extensions: Extensions;
};

async function issueKeyed(authority: Authority, leaf: Leaf): Promise<KeyedCertificate> {
  const keys = await generateKeys();
  const certificatePem = await issueLeaf(authority, leaf, keys.publicKey);
  return { certificatePem, keyPem: await privatePem(keys) };
}

async function issueLeaf(authority: Authority, leaf: Leaf, publicKey: CryptoKey): Promise<string> {
  const x509 = await loadX509();
  const issuer = new x509.X509Certificate(authority.certificatePem);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: new x509.Name(leaf.subject).toJSON(),
    issuer: issuer.subject,
    publicKey,
    signingKey: await importSigningKey(authority.keyPem),
    signingAlgorithm: ALGORITHM,
    serialNumber: serialNumber(),
    // A certificate is never trusted for longer than its CA.
    ...validity(leaf.now, Math.min(leaf.lifetimeMillis, issuer.notAfter.getTime() - leaf.now)),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      await x509.AuthorityKeyIdentifierExtension.create(issuer),
      ...leaf.extensions,
    ],
  });
  return pem(certificate);
}

/** Loaded on first use: 85 ms and 20 MB that a serving node never needs. */
async function loadX509(): Promise<X509> {
  await import("reflect-metadata");
  return import("@peculiar/x509");
}

const generateKeys = (): Promise<CryptoKeyPair> =>
  crypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);

function validity(now: UnixMillis, lifetimeMillis: number) {
  const notBefore = new Date(now - BACKDATED_MILLIS);
  return { notBefore, notAfter: new Date(now + lifetimeMillis) };
}

/** When a CA was created. */
export const madeAt = ({ certificatePem }: Pick<KeyedCertificate, "certificatePem">): UnixMillis =>
  (new X509Certificate(certificatePem).validFromDate.getTime() + BACKDATED_MILLIS) as UnixMillis;

/** 127 random bits with the top bit clear and the next set: positive, and never shortened. */
function serialNumber(): string {
  const bytes = crypto.getRandomValues(Buffer.alloc(16));
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return bytes.toString("hex");
}

const pem = (certificate: { toString(format: "pem"): string }): string =>
  `${certificate.toString("pem")}\n`;

async function privatePem(keys: CryptoKeyPair): Promise<string> {
  const der = Buffer.from(await crypto.subtle.exportKey("pkcs8", keys.privateKey));
  const lines = der.toString("base64").match(/.{1,64}/g) ?? [];
  return ["-----BEGIN PRIVATE KEY-----", ...lines, "-----END PRIVATE KEY-----", ""].join("\n");
}

function importSigningKey(keyPem: string): Promise<CryptoKey> {
  const base64 = keyPem.replaceAll(/-----[A-Z ]+-----|\s/g, "");
  const der = new Uint8Array(Buffer.from(base64, "base64"));
  return crypto.subtle.importKey("pkcs8", der, ALGORITHM, false, ["sign"]);
}
