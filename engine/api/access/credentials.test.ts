import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { startIssuer } from "../../../tests/contracts/loopback-issuer.ts";
import { connect, type GrpcClient } from "../../client/grpc-client.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { ISSUER_DEFAULTS } from "../../model/node/issuer-settings.ts";
import { USER_LIMITS } from "../../model/users/user-limits.ts";
import {
  createKeyRequest,
  issueClientCertificate,
} from "../../security/certificates/certificates.ts";
import { LiveCluster, value } from "../testing/live-cluster.ts";

/**
 * What one credential may create and revoke. The cluster is held at feature level 3, where only the
 * API can enforce it, and every call goes to the follower, which forwards it.
 */

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

const issuer = await startIssuer();
const opened: GrpcClient[] = [];
let cluster: LiveCluster;
let admin: GrpcClient;
let addresses: readonly string[];
let web: string;
let leaderWeb: string;

beforeAll(async () => {
  const oidc = { ...ISSUER_DEFAULTS, url: issuer.url, audience: "nl" };
  cluster = await LiveCluster.start(2, { node: { issuers: [oidc] } });
  addresses = [(await cluster.follower()).address];
  admin = await cluster.client({ addresses, user: "root" });
  web = value(await admin.getStatus()).webAddress;
  const atLeader = await cluster.client({ addresses: [(await cluster.leader()).address] });
  leaderWeb = value(await atLeader.getStatus()).webAddress;
});
afterAll(async () => {
  for (const client of opened) client.close();
  await cluster.stop();
  issuer.stop();
});

const code = (why: string) => ({ ok: false, error: { code: why } });
const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
const tokenOf = (client: GrpcClient, wanted: { role?: string; lifetimeMillis?: number } = {}) =>
  client.createToken({ user: "", role: "", lifetimeMillis: 0, ...wanted });

type Answer = {
  readonly status: number;
  readonly expiresAt: number;
  readonly certificatePem: string;
  readonly credentials: readonly { readonly id: string }[];
};

async function rest(path: string, headers: Record<string, string>, body?: object): Promise<Answer> {
  const post = body === undefined ? {} : { method: "POST", body: JSON.stringify(body) };
  const response = await fetch(`${web}${path}`, { headers, ...post });
  return { ...((await response.json()) as Answer), status: response.status };
}

function clientOf(cert: string, key: string): GrpcClient {
  const credentials = { ca: cluster.authority.certificatePem, cert, key };
  const client = connect({ addresses, credentials, requestTimeoutMillis: 50_000 });
  opened.push(client);
  return client;
}

async function issued(user: string, role: string, by = admin) {
  const { requestPem, keyPem } = await createKeyRequest();
  const made = value(await by.issueCertificate({ user, role, requestPem, note: "" }));
  const client = clientOf(made.certificatePem, keyPem);
  return { client, id: `certificate/${made.serial}`, expiresAt: made.expiresAt };
}

async function loggedIn(name: string, role: string) {
  value(await admin.setUser({ name, role, disabled: false }));
  const { requestPem, keyPem } = await createKeyRequest();
  const token = await issuer.tokenOf({ preferred_username: name });
  const { certificatePem } = await rest("/v1/login", bearer(token), { requestPem });
  const client = clientOf(certificatePem, keyPem);
  const { shownId, expiresAt } = value(await client.whoAmI());
  return { client, token, id: `certificate/${shownId}`, expiresAt };
}

async function sessionOf(client: GrpcClient): Promise<{ readonly cookie: string }> {
  const response = await fetch(value(await client.createLogin()).url, { redirect: "manual" });
  return { cookie: response.headers.get("set-cookie")?.split(";")[0] ?? "" };
}

const renew = async (client: GrpcClient) =>
  client.renewCertificate((await createKeyRequest()).requestPem);

describe("a login", () => {
  test("creates nothing that outlives it, even when the cluster has no record of it", async () => {
    const login = { user: "lea", role: "admin", lifetimeMillis: HOUR / 2 } as const;
    const now = Date.now() as UnixMillis;
    const leaf = value(await issueClientCertificate(cluster.authority, { ...login, now }));
    const lea = clientOf(leaf.certificatePem, leaf.keyPem);
    const { expiresAt } = value(await lea.whoAmI());
    const child = await issued("max", "admin", lea);

    const ends = [
      value(await tokenOf(lea)).expiresAt,
      value(await tokenOf(lea, { lifetimeMillis: 12 * HOUR })).expiresAt,
      value(await lea.createJoinToken({ role: "worker", lifetimeMillis: 0, uses: 1 })).expiresAt,
      (await rest("/v1/whoami", await sessionOf(lea))).expiresAt,
      child.expiresAt,
      value(await tokenOf(child.client)).expiresAt,
    ];

    expect(ends.filter((end) => !(end > now && end <= expiresAt))).toEqual([]);
    expect(await renew(lea)).toMatchObject(code("wrong_state"));
    expect(await renew(child.client)).toMatchObject(code("wrong_state"));
  });

  test("rejects a lifetime longer than its own, and accepts a shorter one", async () => {
    const { client, expiresAt } = await loggedIn("erin", "viewer");

    const long = await tokenOf(client, { lifetimeMillis: 365 * DAY });
    const short = value(await tokenOf(client, { lifetimeMillis: HOUR }));

    expect(long).toMatchObject(code("forbidden"));
    expect(Math.round((expiresAt - short.expiresAt) / HOUR)).toBe(11);
    expect(await renew(client)).toMatchObject(code("wrong_state"));
  });

  test("invalidates its tokens when it is revoked", async () => {
    const { client, id } = await loggedIn("finn", "viewer");
    const token = bearer(value(await tokenOf(client)).token);
    const before = await rest("/v1/whoami", token);

    value(await admin.revokeCredential(id));

    expect([before.status, (await rest("/v1/whoami", token)).status]).toEqual([200, 401]);
  });

  test("needs a user record when no claims are required", async () => {
    const token = bearer(await issuer.tokenOf({ preferred_username: "stranger" }));
    const { requestPem } = await createKeyRequest();
    const statuses = async () => [
      (await rest("/v1/jobs", token)).status,
      (await rest("/v1/login", token, { requestPem })).status,
    ];

    const unknown = await statuses();
    value(await admin.setUser({ name: "stranger", role: "viewer" }));

    expect(unknown).toEqual([403, 403]);
    expect(await statuses()).toEqual([200, 200]);
  });
});

describe("a certificate from an administrator", () => {
  test("is renewed, and creates long-lived tokens that survive its rotation", async () => {
    const { client, id } = await issued("gus", "submitter");
    const token = value(await tokenOf(client, { lifetimeMillis: 365 * DAY }));

    const renewed = value(await renew(client));
    value(await admin.revokeCredential(id));

    expect(renewed.expiresAt).toBeGreaterThan(Date.now() + 3_000 * DAY);
    expect((await rest("/v1/whoami", bearer(token.token))).status).toBe(200);
  });

  test("creates no token with a higher role or for another user", async () => {
    const { client } = await issued("hal", "submitter");

    const other = await client.createToken({ user: "gus", role: "viewer", lifetimeMillis: 0 });

    expect(await tokenOf(client, { role: "operator" })).toMatchObject(code("forbidden"));
    expect(other).toMatchObject(code("forbidden"));
  });
});

describe("listing and revoking", () => {
  test("a token without the admin role reaches only itself", async () => {
    const carol = await issued("carol", "admin");
    const sibling = value(await tokenOf(carol.client, { role: "viewer" }));
    const { token, tokenId } = value(await tokenOf(carol.client, { role: "operator" }));
    const revoke = async (id: string) =>
      (await rest("/v1/credentials/revoke", bearer(token), { id })).status;

    const { credentials } = await rest("/v1/credentials", bearer(token));

    expect(credentials.map(({ id }) => id)).toEqual([`token/${tokenId}`]);
    expect([await revoke(carol.id), await revoke(`token/${sibling.tokenId}`)]).toEqual([403, 403]);
    expect(await revoke(`token/${tokenId}`)).toBe(200);
    expect((await rest("/v1/whoami", bearer(token))).status).toBe(401);
  });

  test("an admin token reaches all, and its join tokens end with it", async () => {
    const { id } = await issued("ivy", "operator");
    const { token, expiresAt } = value(await tokenOf(admin, { lifetimeMillis: HOUR / 2 }));

    const byDefault = await rest("/v1/join-tokens", bearer(token), {});
    const long = await rest("/v1/join-tokens", bearer(token), { expires: "30d" });

    expect((await rest("/v1/credentials/revoke", bearer(token), { id })).status).toBe(200);
    expect(byDefault.expiresAt).toBeLessThanOrEqual(expiresAt);
    expect(long.status).toBe(403);
  });

  test("nothing weaker of the same name reaches an administrator's certificate", async () => {
    const strong = await issued("dora", "admin");
    const weak = await issued("dora", "viewer");
    const login = await loggedIn("dora", "");
    const body = { id: strong.id };

    const overRest = [
      await rest("/v1/credentials/revoke", bearer(login.token), body),
      await rest("/v1/credentials/revoke", await sessionOf(weak.client), body),
    ];

    expect(overRest.map(({ status }) => status)).toEqual([403, 403]);
    expect(await weak.client.revokeCredential(strong.id)).toMatchObject(code("forbidden"));
    expect(await login.client.revokeCredential(strong.id)).toMatchObject(code("forbidden"));
    expect(await login.client.revokeCredential(weak.id)).toMatchObject(code("forbidden"));
    expect(value(await login.client.listCredentials()).credentials).toMatchObject([
      { id: login.id },
    ]);
    expect(await weak.client.revokeCredential(login.id)).toMatchObject({ ok: true });
  });
});

test("logout ends that session on every server, and nothing else", async () => {
  const { client } = await issued("olga", "viewer");
  const [session, other] = [await sessionOf(client), await sessionOf(client)];
  const logOut = () =>
    fetch(`${web}/logout`, { method: "POST", headers: session, redirect: "manual" });
  const statusAt = async (address: string, headers: Record<string, string>) =>
    (await fetch(`${address}/v1/whoami`, { headers })).status;

  const [first, again] = [await logOut(), await logOut()];

  expect([first.status, again.status]).toEqual([303, 303]);
  expect(first.headers.get("set-cookie")).toContain("Max-Age=0");
  expect([await statusAt(web, session), await statusAt(leaderWeb, session)]).toEqual([401, 401]);
  expect(await statusAt(web, other)).toBe(200);
  expect(await client.whoAmI()).toMatchObject({ ok: true });
});

test("a user at the limit loses no listed credential, and blocks nobody", async () => {
  using limits = new DisposableStack();
  const usual = { ...USER_LIMITS };
  limits.defer(() => void Object.assign(USER_LIMITS, usual));
  Object.assign(USER_LIMITS, { credentials: 100 });
  const vera = await issued("vera", "viewer");
  const made: string[] = [vera.id];
  // Concurrently: none of a batch has been applied when the next one is checked.
  for (let batch = 0; batch < 2; batch++) {
    const answers = await Promise.all(Array.from({ length: 100 }, () => tokenOf(vera.client)));
    made.push(...answers.flatMap((answer) => (answer.ok ? [`token/${answer.value.tokenId}`] : [])));
  }

  value(await vera.client.revokeCredential(made.at(-1) ?? ""));
  const rejected = await tokenOf(vera.client);
  made.push(`certificate/${value(await renew(vera.client)).serial}`);
  made.push((await issued("vera", "viewer")).id);

  const limit = 100;
  const message = expect.stringContaining(`vera has reached the limit of ${limit} `);
  expect(rejected).toMatchObject({ error: { message } });
  const { credentials } = value(await vera.client.listCredentials());
  const listed = new Set(credentials.map(({ id }) => id));
  expect(made.filter((id) => !listed.has(id))).toEqual([]);
  // `made` can be shorter, because a call that timed out and was retried has created two tokens.
  expect(credentials.length).toBe(limit + 2);
  expect(await tokenOf(admin)).toMatchObject({ ok: true });
});
