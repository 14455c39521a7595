import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import type { WatchEvent } from "../../client/client.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { connect } from "../../client/grpc-client.ts";
import { createKeyRequest } from "../../security/certificates/certificates.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

/**
 * User access on a cluster of two nodes: the leader and a follower. `whoAmI` is a linearizable
 * read, so a node that has answered it has applied every earlier write.
 */

let cluster: LiveCluster;
let admin: GrpcClient;
let addresses: readonly string[];

beforeAll(async () => {
  cluster = await LiveCluster.start(2);
  const [leader, follower] = [await cluster.leader(), await cluster.follower()];
  addresses = [leader.address, follower.address];
  admin = await cluster.client({ user: "root" });
});
afterAll(() => cluster.stop());

const submit = (client: GrpcClient) =>
  client.submitJob({ jobId: newJobId(), spec: specOf("exit", "0") });

const code = (why: string) => ({ ok: false, error: { code: why } });

async function lastOf<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  let last: T | undefined;
  for await (const item of items) last = item;
  return last;
}

test("an unlisted certificate counts for its user's role from its first call", async () => {
  const founder = await cluster.client({ user: "fay", role: "admin" });
  const program = await cluster.client({ user: "fay", role: "submitter" });
  value(await submit(founder));

  const joining = await program.createJoinToken({
    lifetimeMillis: 0,
    uses: 1,
    role: "worker",
    personal: true,
  });

  expect(joining).toMatchObject({ error: { message: expect.stringContaining("your role admin") } });
});

describe("a user's record", () => {
  test("overrides a certificate's role on every node, and its removal ends the certificate", async () => {
    const clients = await Promise.all(
      addresses.map((address) =>
        cluster.client({ addresses: [address], user: "bob", role: "viewer" }),
      ),
    );

    for (const client of clients) expect(await submit(client)).toMatchObject(code("forbidden"));
    value(await admin.setUser({ name: "bob", role: "submitter" }));
    for (const client of clients) {
      expect(await client.whoAmI()).toMatchObject({
        value: { user: "bob", role: "submitter", shown: "certificate", shownRole: "viewer" },
      });
      expect(await submit(client)).toMatchObject({ ok: true });
    }
    value(await admin.removeUser("bob"));
    for (const client of clients)
      expect(await client.whoAmI()).toMatchObject(code("unauthenticated"));
  });

  test("of a disabled user is removed without enabling her, and she returns with new credentials only", async () => {
    const unlisted = await cluster.client({ user: "dora", role: "submitter" });
    const create = async () =>
      value(await admin.createToken({ user: "dora", role: "submitter", lifetimeMillis: 0 })).token;
    const before = await create();
    value(await admin.setUser({ name: "dora", role: "", disabled: true }));

    value(await admin.removeUser("dora"));
    const after = await create();
    value(await admin.setUser({ name: "dora", role: "submitter" }));

    expect(await submit(unlisted)).toMatchObject(code("unauthenticated"));
    const { webAddress } = value(await admin.getStatus());
    const statusWith = async (token: string) =>
      (await fetch(`${webAddress}/v1/whoami`, { headers: { authorization: `Bearer ${token}` } }))
        .status;
    expect([await statusWith(before), await statusWith(after)]).toEqual([401, 200]);
  });

  test("is removed from the secrets of other users, so the next of her name gets none", async () => {
    const erin = await cluster.client({ user: "erin", role: "submitter" });
    const data = Buffer.from("swordfish");
    value(await admin.setSecret({ name: "lent", value: data, users: ["root", "erin", "finn"] }));
    value(await erin.setSecret({ name: "hers", value: data, users: [] }));

    value(await admin.removeUser("erin"));

    const { secrets } = value(await admin.listSecrets());
    expect(Object.fromEntries(secrets.map(({ name, users }) => [name, users]))).toEqual({
      hers: ["erin"],
      lent: ["root", "finn"],
    });
  });

  test("can lower a token's role, but never raise it", async () => {
    const client = await cluster.client({ user: "tom", role: "operator" });
    const options = { user: "", role: "viewer", lifetimeMillis: 0 };
    const [weak, strong] = [
      value(await client.createToken(options)).token,
      value(await client.createToken({ ...options, role: "" })).token,
    ];
    const address = value(await admin.getStatus()).webAddress;
    const roleOf = async (token: string): Promise<string> => {
      const headers = { authorization: `Bearer ${token}` };
      const answer = (await (await fetch(`${address}/v1/whoami`, { headers })).json()) as object;
      return "role" in answer ? String(answer.role) : JSON.stringify(answer);
    };

    value(await admin.setUser({ name: "tom", role: "submitter" }));

    expect([await roleOf(weak), await roleOf(strong)]).toEqual(["viewer", "submitter"]);
  });

  test("keeps a disabled user out, until they are enabled", async () => {
    const eve = await cluster.client({ user: "eve", role: "operator" });

    value(await admin.setUser({ name: "eve", role: "", disabled: true }));
    const disabled = await eve.whoAmI();
    value(await admin.setUser({ name: "eve", role: "", disabled: false }));

    expect(disabled).toMatchObject(code("forbidden"));
    expect(await eve.whoAmI()).toMatchObject({ value: { role: "operator" } });
  });

  test("ends long-lived calls when their caller loses permission", async () => {
    const ida = await cluster.client({ user: "ida", role: "submitter" });
    const jobId = newJobId();
    value(await ida.submitJob({ jobId, spec: specOf("hold") }));
    const rejected = Promise.withResolvers<WatchEvent>();
    const attached = Promise.withResolvers<void>();
    const options = { jobs: true, nodes: false, status: false, jobId: "", finishedLimit: 0 };
    const watching = ida.watch(options, (event) => {
      if (event.kind === "attached") attached.resolve();
      if (event.kind === "refused") rejected.resolve(event);
    });
    const following = lastOf(ida.readOutput({ jobId, follow: true }, AbortSignal.timeout(50_000)));
    await attached.promise;

    value(await admin.setUser({ name: "ida", role: "", disabled: true }));

    expect(await rejected.promise).toMatchObject({ error: { code: "forbidden" } });
    expect(await following).toMatchObject(code("forbidden"));
    watching.stop();
  });

  test("never leaves a cluster without an administrator", async () => {
    const rejected = await admin.setUser({ name: "root", role: "", disabled: true });

    expect(rejected).toMatchObject({ error: { hint: expect.stringContaining("--role admin") } });
  });
});

describe("a certificate", () => {
  test("is issued for a client-generated key, is listed, and can be revoked", async () => {
    const { requestPem, keyPem } = await createKeyRequest();
    const options = { user: "ann", role: "submitter", requestPem, note: "laptop" };
    const { certificatePem, caPem, serial } = value(await admin.issueCertificate(options));
    const ann = connect({
      addresses,
      credentials: { ca: caPem, cert: certificatePem, key: keyPem },
      requestTimeoutMillis: 50_000,
    });

    expect(await ann.whoAmI()).toMatchObject({ value: { user: "ann", shownId: serial } });
    const id = `certificate/${serial}`;
    const { credentials } = value(await ann.listCredentials());
    expect(credentials).toMatchObject([{ id, user: "ann", note: "laptop", revoked: false }]);
    expect(await ann.revokeCredential(id)).toMatchObject(code("wrong_state"));
    expect(await admin.revokeCredential("token/mistyped")).toMatchObject(code("invalid_argument"));
    value(await admin.revokeCredential(id));
    expect(await ann.whoAmI()).toMatchObject(code("unauthenticated"));
    ann.close();
  });

  test("invalidates its browser sessions when it is revoked", async () => {
    const user = "zoe";
    const zoe = await cluster.client({ user });
    const { url } = value(await zoe.createLogin());
    const login = await fetch(url, { redirect: "manual" });
    const cookie = login.headers.get("set-cookie")?.split(";")[0] ?? "";
    const fetchIdentity = () => fetch(new URL("/v1/whoami", url), { headers: { cookie } });
    const identity = value(await zoe.whoAmI());

    expect(await (await fetchIdentity()).json()).toMatchObject({ user, shown: "session" });
    value(await admin.revokeCredential(`certificate/${identity.shownId}`));
    for (const address of addresses) {
      value(await (await cluster.client({ addresses: [address] })).listNodes());
    }

    expect((await fetchIdentity()).status).toBe(401);
  });
});
