import { err, ok, type Result } from "../lib/result.ts";
import type { NodeId } from "../model/ids.ts";
import { ROLES, type Role } from "../model/node/user-role.ts";
import { type DerElement, readDer } from "./certificates/der.ts";
import { isUserName } from "./user-name.ts";

/** The identity of a caller, from its certificate or token. */
export type Principal =
  /** `isWorker` marks a worker node. The API sets it from the node table for each call. */
  | {
      readonly kind: "node";
      readonly nodeId: NodeId;
      readonly isWorker?: boolean;
      readonly personal?: PersonalBinding;
    }
  | { readonly kind: "user"; readonly name: string; readonly role: Role };

/**
 * What a personal worker's certificate states in addition to its name. A restored cluster may give
 * that name to another node.
 */
export type PersonalBinding = { readonly owner: string; readonly storeId: string };

export { ROLES, type Role };

export const outranks = (role: Role, other: Role): boolean =>
  ROLES.indexOf(role) < ROLES.indexOf(other);

/** The role, lowered to `maxRole` if there is one. */
export const atMost = (role: Role, maxRole: Role | undefined): Role =>
  maxRole !== undefined && outranks(role, maxRole) ? maxRole : role;

export type IdentityError =
  | { readonly kind: "no-certificate" }
  | { readonly kind: "malformed-certificate"; readonly detail: string }
  | { readonly kind: "not-an-identity"; readonly detail: string }
  | { readonly kind: "other-cluster"; readonly clusterId: string };

/** The part of grpc-js's `AuthContext` that identity is read from. */
export type CallerAuth = {
  readonly sslPeerCertificate?: { readonly raw?: Uint8Array | undefined } | undefined;
};

/** Names that need no escaping in a SPIFFE path, a file name or a DNS label. */
const NAME = /^[a-z0-9](?:[a-z0-9._-]{0,61}[a-z0-9])?$/;
const SPIFFE = /^spiffe:\/\/([^/]+)\/(node|worker|personal|user)\/(.+)$/;
const PERSONAL = /^personal\/([^/]+)\/([0-9a-z]+)\/user\/(.+)$/;
const CERTIFICATE_BYTES_MAX = 16 * 1024;

const TAG_SEQUENCE = 0x30;
const TAG_SET = 0x31;
const TAG_OID = 0x06;
const TAG_OCTETS = 0x04;
const TAG_EXTENSIONS = 0xa3;
const TAG_URI = 0x86;
const TEXT_TAGS: readonly number[] = [0x0c, 0x13];
const OID_SUBJECT_ALT_NAME = "551d11";
const OID_ORGANIZATIONAL_UNIT = "55040b";

export const isName = (text: string): boolean => NAME.test(text);
export const isRole = (text: string): text is Role => ROLES.some((role) => role === text);

type Identified = {
  readonly clusterId: string;
  readonly result: Result<Principal, IdentityError>;
};

/**
 * Keyed by a connection's certificate buffer, so it is parsed once per connection, not per call.
 */
const identified = new WeakMap<Uint8Array, Identified>();

/** The identity of a gRPC caller, taken only from the certificate that TLS has verified. */
export function identifyCaller(
  auth: CallerAuth,
  clusterId: string,
): Result<Principal, IdentityError> {
  const raw = auth.sslPeerCertificate?.raw;
  if (raw === undefined) return err({ kind: "no-certificate" });
  const known = identified.get(raw);
  if (known?.clusterId === clusterId) return known.result;
  const result = identify(raw, clusterId);
  identified.set(raw, { clusterId, result });
  return result;
}

/**
 * Reads the identity in a DER certificate whose chain has been verified. Parses the SAN extension
 * itself, because the joined string of TLS libraries can be forged with `, URI:` in a value.
 */
export function identify(der: Uint8Array, clusterId: string): Result<Principal, IdentityError> {
  const fields = readFields(der);
  if (!fields.ok) return fields;
  const [uri, ...others] = fields.value.uris;
  if (uri === undefined || others.length > 0) {
    return err({
      kind: "not-an-identity",
      detail: "a certificate must have exactly one URI name",
    });
  }
  const match = SPIFFE.exec(uri);
  const [, cluster = "", kind = "", name = ""] = match ?? [];
  const personal = parsePersonal(`${kind}/${name}`);
  const isValid = kind === "user" ? isUserName(name) : kind !== "personal" && isName(name);
  if (!isValid && personal === null) {
    return err({ kind: "not-an-identity", detail: "its URI identifies neither a node nor a user" });
  }
  if (cluster !== clusterId) return err({ kind: "other-cluster", clusterId: cluster });
  if (kind !== "user") return ok(personal ?? { kind: "node", nodeId: name as NodeId });
  return userOf(name, fields.value.units);
}

/** A worker node's certificate is marked, because it must never be accepted for Raft. */
export function isWorkerCertificate(der: Uint8Array): boolean {
  const fields = readFields(der);
  const kinds = fields.ok ? fields.value.uris.map((uri) => SPIFFE.exec(uri)?.[2]) : [];
  return kinds.includes("worker") || kinds.includes("personal");
}

/** The form of a principal in forwarded calls, and of a personal worker in its certificate. */
export function formatPrincipal(principal: Principal): string {
  if (principal.kind === "user") return `user/${principal.name}:${principal.role}`;
  const { nodeId, personal } = principal;
  return personal ? `personal/${nodeId}/${personal.storeId}/${personal.owner}` : `node/${nodeId}`;
}

/** The inverse of `formatPrincipal`. Returns null for invalid text. */
export function parsePrincipal(text: string): Principal | null {
  const [, nodeId = ""] = /^node\/(.+)$/.exec(text) ?? [];
  if (isName(nodeId)) return { kind: "node", nodeId: nodeId as NodeId };
  const [, name = "", role = ""] = /^user\/(.+):([a-z]+)$/.exec(text) ?? [];
  return isUserName(name) && isRole(role) ? { kind: "user", name, role } : parsePersonal(text);
}

function parsePersonal(text: string): Principal | null {
  const [, nodeId = "", storeId = "", name = ""] = PERSONAL.exec(text) ?? [];
  if (!isName(nodeId) || !isUserName(name)) return null;
  return { kind: "node", nodeId: nodeId as NodeId, personal: { owner: `user/${name}`, storeId } };
}

function userOf(name: string, units: readonly string[]): Result<Principal, IdentityError> {
  const [role = "", ...others] = units;
  if (others.length > 0 || !isRole(role)) {
    return err({ kind: "not-an-identity", detail: "the user certificate has no role" });
  }
  return ok({ kind: "user", name, role });
}

type Fields = { readonly uris: readonly string[]; readonly units: readonly string[] };

/** Certificate → TBSCertificate → subject and extensions (RFC 5280 §4.1). */
function readFields(der: Uint8Array): Result<Fields, IdentityError> {
  if (der.length > CERTIFICATE_BYTES_MAX) return malformed("it is larger than 16 KiB");
  const certificate = onlyChild(der, TAG_SEQUENCE);
  const body = certificate && readDer(certificate)?.[0];
  const parts = body?.tag === TAG_SEQUENCE ? readDer(body.contents) : null;
  // Version, serial number, algorithm, issuer, validity, subject, key, …, extensions.
  const subject = parts?.[5];
  const extensions = parts?.find((part) => part.tag === TAG_EXTENSIONS);
  if (subject?.tag !== TAG_SEQUENCE || extensions === undefined) {
    return malformed("it is not an X.509 version 3 certificate");
  }
  const uris = readUris(extensions.contents);
  const units = readUnits(subject.contents);
  return uris && units ? ok({ uris, units }) : malformed("its names cannot be read");
}

const malformed = (detail: string): Result<never, IdentityError> =>
  err({ kind: "malformed-certificate", detail });

function readUris(extensions: Uint8Array): readonly string[] | null {
  const list = onlyChild(extensions, TAG_SEQUENCE);
  const all = list && readDer(list);
  if (!all) return null;
  const names = all.map((item) => readDer(item.contents)).filter((parts) => hasOid(parts));
  if (names.length > 1) return null;
  const octets = names[0]?.findLast((part) => part.tag === TAG_OCTETS);
  if (octets === undefined) return [];
  const sequence = onlyChild(octets.contents, TAG_SEQUENCE);
  const general = sequence && readDer(sequence);
  return general?.filter((name) => name.tag === TAG_URI).map(ascii) ?? null;
}

const hasOid = (parts: readonly DerElement[] | null): boolean =>
  parts?.[0]?.tag === TAG_OID && hex(parts[0]) === OID_SUBJECT_ALT_NAME;

/** Every organizational unit of the subject: a sequence of sets of (type, value). */
function readUnits(subject: Uint8Array): readonly string[] | null {
  const sets = readDer(subject);
  if (sets === null) return null;
  const pairs = sets.map((set) =>
    set.tag === TAG_SET ? onlyChild(set.contents, TAG_SEQUENCE) : null,
  );
  const attributes = pairs.map((pair) => pair && readDer(pair));
  if (attributes.some((attribute) => attribute?.length !== 2)) return null;
  const units = attributes
    .filter((attribute) => attribute?.[0] && hex(attribute[0]) === OID_ORGANIZATIONAL_UNIT)
    .flatMap((attribute) => attribute?.[1] ?? []);
  return units.every((unit) => TEXT_TAGS.includes(unit.tag)) ? units.map(ascii) : null;
}

function onlyChild(bytes: Uint8Array, tag: number): Uint8Array | null {
  const children = readDer(bytes);
  const [child] = children ?? [];
  return children?.length === 1 && child?.tag === tag ? child.contents : null;
}

const hex = (element: DerElement): string => Buffer.from(element.contents).toString("hex");
/** Non-ASCII bytes become characters that no valid name contains. */
const ascii = (element: DerElement): string => Buffer.from(element.contents).toString("latin1");
