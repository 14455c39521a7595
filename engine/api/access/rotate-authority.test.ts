import { afterAll, beforeAll, expect, test } from "bun:test";
import { until } from "../../../tests/cluster/harness/until.ts";
import { connect, type GrpcClient } from "../../client/grpc-client.ts";
import type { UnixMillis } from "../../model/ids.ts";
import {
  certificateDirectory,
  certificatesIn,
  loadNodeIdentity,
} from "../../security/certificates/certificate-files.ts";
import { createKeyRequest } from "../../security/certificates/certificates.ts";
import { caFingerprint } from "../../security/tokens/join-token.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

/** CA rotation on a running cluster. */

const LIMIT_MILLIS = 60_000;

let cluster: LiveCluster;
const clients: GrpcClient[] = [];

beforeAll(async () => {
  // A leadership transfer must finish within one election timeout, new TLS handshakes included.
  cluster = await LiveCluster.start(3);
  await cluster.leader();
});
afterAll(async () => {
  for (const client of clients) client.close();
  await cluster.stop();
});

/** The same user, with a certificate that they renewed themselves. */
async function renewed(client: GrpcClient, addresses = cluster.addresses): Promise<GrpcClient> {
  const { requestPem, keyPem } = await createKeyRequest();
  const { certificatePem, caPem } = value(await client.renewCertificate(requestPem));
  const credentials = { ca: caPem, cert: certificatePem, key: keyPem };
  const next = connect({ addresses, credentials, requestTimeoutMillis: 50_000 });
  clients.push(next);
  return next;
}

/** The secret's value as the job's task received it. */
async function secretOfJob(client: GrpcClient) {
  const jobId = newJobId();
  const spec = { ...specOf("exit", "0"), secrets: [{ name: "db", variable: "" }] };
  value(await client.submitJob({ jobId, spec }));
  value(await client.waitJob(jobId, AbortSignal.timeout(LIMIT_MILLIS)));
  return cluster.nodes.map(({ tasks }) => tasks.secretsOf(jobId)?.[0]).find(Boolean);
}

/** While the nodes reconnect after a rotation, a follower can reach no leader and answers 503. */
async function statusWith(token: string, client: GrpcClient): Promise<number> {
  const { webAddress } = value(await client.getStatus());
  const headers = { authorization: `Bearer ${token}` };
  return await until("a node reaches the leader", async () => {
    const { status } = await fetch(`${webAddress}/v1/whoami`, { headers });
    return status !== 503 && status;
  });
}

const tokenOf = async (client: GrpcClient): Promise<string> =>
  value(await client.createToken({ user: "", role: "", lifetimeMillis: 0 })).token;

test("a CA rotation trusts both CAs, then only the new one, for users, tokens, secrets and nodes", async () => {
  const old = await cluster.client({ user: "root" });
  value(await old.setSecret({ name: "db", value: Buffer.from("hunter2"), users: [] }));
  const opened = { kind: "open", name: "db", value: Buffer.from("hunter2") } as const;
  const oldToken = await tokenOf(old);
  const wrongState = { ok: false, error: { code: "wrong_state" } };
  expect(await old.rotateAuthority({ finish: true })).toMatchObject(wrongState);

  const begun = value(await old.rotateAuthority({ finish: false }));

  const ending = begun.ending.filter(({ user }) => user === "root");
  expect(ending.map(({ id }) => id.split("/")[0])).toEqual(["certificate", "token"]);
  expect(value(await old.rotateAuthority({ finish: false })).fingerprint).toBe(begun.fingerprint);
  expect(await secretOfJob(old)).toEqual(opened);
  expect(await statusWith(oldToken, old)).toBe(200);
  expect(await old.rotateAuthority({ finish: true })).toMatchObject(wrongState);
  const next = await renewed(old);
  const token = await tokenOf(next);

  const finished = value(await next.rotateAuthority({ finish: true }));

  expect(finished.fingerprint).toBe(begun.fingerprint);
  const listed = value(await next.listCredentials()).credentials.map(({ id }) => id);
  expect(begun.ending.filter(({ id }) => listed.includes(id))).toEqual([]);
  expect(listed.length).toBeGreaterThan(0);
  const late = await cluster.client();
  expect(await late.getStatus()).toMatchObject({ ok: false, error: { code: "unauthenticated" } });
  for (const { id, address } of cluster.nodes) {
    const here = await renewed(next, [address]);
    expect(await secretOfJob(here)).toEqual(opened);
    expect([await statusWith(oldToken, here), await statusWith(token, here)]).toEqual([401, 200]);
    // The files that the node would load on a restart.
    const files = certificateDirectory(cluster.directoryOf(id));
    const { caPem } = value(await loadNodeIdentity(files, Date.now() as UnixMillis));
    expect([caFingerprint(caPem), certificatesIn(caPem).length]).toEqual([begun.fingerprint, 1]);
  }
  const follower = await cluster.follower(next);
  expect(value(await next.transferLeader(follower.id)).leaderId).toBe(follower.id);
});
