import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { ok, type Result } from "../../engine/lib/result.ts";
import { failWith, type NlError } from "../../engine/model/error-code.ts";
import type { NodeId, UnixMillis } from "../../engine/model/ids.ts";
import {
  type CertificateFileError,
  saveAuthority,
  saveIdentity,
} from "../../engine/security/certificates/certificate-files.ts";
import {
  createAuthority,
  issueClientCertificate,
  issueNodeCertificate,
  type KeyedCertificate,
} from "../../engine/security/certificates/certificates.ts";

type Leaf = KeyedCertificate & {
  readonly holder: "node" | "client";
  /** The name of its directory. */
  readonly name: string;
};

/**
 * Writes `DIR/ca*.pem`, `DIR/<node>/node*.pem` and `DIR/client/client*.pem`. All are created
 * before any is written, so an invalid name leaves no CA behind that would block the next attempt.
 */
export async function certificateSet(options: {
  readonly directory: string;
  readonly clusterId: string;
  readonly nodes: readonly { readonly id: NodeId; readonly host: string }[];
  readonly user: string;
  readonly now: UnixMillis;
}): Promise<Result<void, NlError>> {
  const { directory, clusterId, nodes, user, now } = options;
  const authority = await createAuthority({ clusterId, now });
  if (!authority.ok) return badName(authority.error.name);
  const leaves: Leaf[] = [];
  for (const { id, host } of nodes) {
    const node = { nodeId: id, addresses: [host], now };
    const issued = await issueNodeCertificate(authority.value, node);
    if (!issued.ok) return badName(issued.error.name);
    leaves.push({ ...issued.value, holder: "node", name: id });
  }
  const client = await issueClientCertificate(authority.value, { user, role: "admin", now });
  if (!client.ok) return badName(client.error.name);
  leaves.push({ ...client.value, holder: "client", name: "client" });
  await mkdir(directory, { recursive: true, mode: 0o700 });
  const kept = await saveAuthority(directory, authority.value);
  if (!kept.ok) return unwritten(kept.error);
  const caPem = authority.value.certificatePem;
  for (const { holder, name, ...pair } of leaves) {
    const leafDirectory = join(directory, name);
    await mkdir(leafDirectory, { mode: 0o700 });
    const saved = await saveIdentity(leafDirectory, holder, { ...pair, caPem });
    if (!saved.ok) return unwritten(saved.error);
  }
  return ok(undefined);
}

const badName = (name: string): Result<never, NlError> =>
  failWith(
    "invalid_argument",
    `"${name}" is not a valid certificate name: use a-z, 0-9, dot, dash, at most 63 characters`,
  );

const unwritten = ({ path }: CertificateFileError): Result<never, NlError> =>
  failWith("refused", `cannot write ${path}`, "free disk space, or use another directory");
