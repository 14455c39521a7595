import { assert } from "../../lib/assert.ts";
import type { Result } from "../../lib/result.ts";
import type { NodeId, UnixMillis } from "../../model/ids.ts";
import {
  type Authority,
  createAuthority,
  issueClientCertificate,
  issueNodeCertificate,
  type KeyedCertificate,
} from "../../security/certificates/certificates.ts";
import type { Role } from "../../security/identity.ts";

/** Issuing a certificate costs as much as ten calls, so all clusters of a process share them. */

export const CLUSTER_ID = "live-cluster";

const now = Date.now() as UnixMillis;
const leaves = new Map<string, Promise<KeyedCertificate>>();

export const AUTHORITY: Authority = await issued(createAuthority({ clusterId: CLUSTER_ID, now }));

export const nodeCertificate = (nodeId: NodeId): Promise<KeyedCertificate> =>
  leaves.getOrInsertComputed(nodeId, () =>
    issued(issueNodeCertificate(AUTHORITY, { nodeId, addresses: [], now })),
  );

/** Each `number` is another certificate, because a test may revoke one and use the next. */
export const clientCertificate = (
  user: string,
  role: Role,
  number: number,
): Promise<KeyedCertificate> =>
  leaves.getOrInsertComputed(`${user} ${role} ${number}`, () =>
    issued(issueClientCertificate(AUTHORITY, { user, role, now })),
  );

async function issued<T, E>(issuing: Promise<Result<T, E>>): Promise<T> {
  const result = await issuing;
  assert(result.ok, "a test's names are valid");
  return result.value;
}
