import { afterAll, beforeAll, expect, test } from "bun:test";
import { connect, type GrpcClient } from "../../client/grpc-client.ts";
import type { LoggedIn } from "../../client/log-in.ts";
import { createKeyRequest } from "../../security/certificates/certificates.ts";
import { REQUEST_PEM } from "../testing/access-cluster.ts";
import { LiveCluster, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
let root: GrpcClient;
const clients: GrpcClient[] = [];

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  root = await cluster.client({ user: "root" });
  await cluster.leader(root);
});
afterAll(async () => {
  for (const client of clients) client.close();
  await cluster.stop();
});

async function tokenClient(creator: GrpcClient, user: string, role: string) {
  const made = value(await creator.createToken({ user, role, lifetimeMillis: 0, note: "" }));
  const { requestPem, keyPem: key } = await createKeyRequest();
  const { webAddress } = value(await root.getStatus());
  const response = await fetch(`${webAddress}/v1/token-certificates`, {
    method: "POST",
    headers: { authorization: `Bearer ${made.token}` },
    body: JSON.stringify({ requestPem }),
  });
  const { addresses, caPem: ca, certificatePem: cert } = (await response.json()) as LoggedIn;
  const client = connect({
    addresses,
    credentials: { ca, cert, key },
    requestTimeoutMillis: 30_000,
  });
  clients.push(client);
  return { client, id: made.tokenId };
}

test("a token's certificate has the token's rights, and ends with it", async () => {
  const { client, id } = await tokenClient(root, "ci", "viewer");
  value(await root.setUser({ name: "ci", role: "admin" }));

  const before = await client.whoAmI();
  const renewal = await client.renewCertificate(REQUEST_PEM);
  value(await root.revokeCredential(`token/${id}`));

  expect(value(before)).toMatchObject({ user: "ci", role: "viewer", shown: "token", shownId: id });
  expect(renewal).toMatchObject({ error: { code: "wrong_state" } });
  expect(await client.whoAmI()).toMatchObject({ error: { message: "the token was revoked" } });
});

test("it also ends with the token that created its token", async () => {
  const parent = await tokenClient(root, "bot", "submitter");
  const { client } = await tokenClient(parent.client, "", "");
  value(await client.whoAmI());

  value(await root.revokeCredential(`token/${parent.id}`));

  expect(await client.whoAmI()).toMatchObject({ error: { code: "unauthenticated" } });
});
