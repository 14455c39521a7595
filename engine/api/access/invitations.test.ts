import { afterAll, beforeAll, expect, test } from "bun:test";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { parseInvitation } from "../../model/users/invitation.ts";
import { createKeyRequest } from "../../security/certificates/certificates.ts";
import { node } from "../../state/testing/test-cluster.ts";
import { AccessCluster, REQUEST_PEM } from "../testing/access-cluster.ts";
import { LiveCluster, value } from "../testing/live-cluster.ts";

const DAY_MILLIS = 24 * 3_600_000;

let cluster: LiveCluster;
let root: GrpcClient;
let servers: readonly string[];

beforeAll(async () => {
  cluster = await LiveCluster.start(2);
  root = await cluster.client({ user: "root" });
  await cluster.leader(root);
  const clients = await Promise.all(
    cluster.addresses.map((one) => cluster.client({ addresses: [one] })),
  );
  servers = await Promise.all(clients.map(async (one) => value(await one.getStatus()).webAddress));
});
afterAll(() => cluster.stop());

const tokenIn = (link: string): string =>
  parseInvitation(link.slice(link.indexOf("#")))?.token ?? "";

async function invite(
  name: string,
  fields: { readonly role?: string; readonly team?: string } = {},
) {
  const made = value(await root.inviteUser({ name, role: "", team: "", ...fields }));
  return { ...made, token: tokenIn(made.link) };
}

const redeem = (body: object, server = servers[0]): Promise<Response> =>
  fetch(`${server}/v1/invitations/redeem`, { method: "POST", body: JSON.stringify(body) });

const whoami = (headers: Record<string, string>): Promise<Response> =>
  fetch(`${servers[1]}/v1/whoami`, { headers });

test("an invitation works once, also on two servers at once", async () => {
  const { token } = await invite("bea");

  const answers = await Promise.all([...servers, ...servers].map((one) => redeem({ token }, one)));

  expect(answers.map(({ status }) => status).sort()).toEqual([200, 410, 410, 410]);
  expect(answers.filter(({ headers }) => headers.has("set-cookie"))).toHaveLength(1);
  const { credentials } = value(await root.listCredentials());
  expect(credentials.filter(({ user, revoked }) => user === "bea" && !revoked)).toHaveLength(1);
});

test("neither fetching the link nor a bad request uses it up, and it gives a certificate", async () => {
  const { link, token } = await invite("cy", { role: "viewer", team: "web" });
  const { requestPem, keyPem } = await createKeyRequest();

  await Promise.all(["GET", "HEAD"].map((method) => fetch(link, { method })));
  const bad = await redeem({ token, requestPem: "no request" });
  const login = (await (await redeem({ token, requestPem })).json()) as { certificatePem: string };

  expect(bad.status).toBe(400);
  expect(login).toMatchObject({ user: "cy", role: "viewer", teams: ["web"] });
  const cy = await cluster.client({ leaf: { certificatePem: login.certificatePem, keyPem } });
  expect(value(await cy.whoAmI())).toMatchObject({ user: "cy", role: "viewer" });
});

test("a session lasts 90 days on every server, until its serial number is revoked", async () => {
  const answer = await redeem(await invite("dan").then(({ token }) => ({ token })));
  const header = answer.headers.get("set-cookie") ?? "";
  const cookie = header.split(";")[0] ?? "";
  const before = await (await whoami({ cookie })).json();

  value(
    await root.revokeCredential(
      `certificate/${((await answer.json()) as { serial: string }).serial}`,
    ),
  );

  expect(before).toMatchObject({ user: "dan", role: "submitter", shown: "session" });
  expect(Math.round((Number(/Max-Age=(\d+)/.exec(header)?.[1]) * 1_000) / DAY_MILLIS)).toBe(90);
  expect((await whoami({ cookie })).status).toBe(401);
});

test("an invitation is no other credential, and no other credential is an invitation", async () => {
  const { token } = await invite("eve");
  const api = value(await root.createToken({ user: "eve", role: "viewer", lifetimeMillis: 0 }));

  const answers = await Promise.all([
    whoami({ authorization: `Bearer ${token}` }),
    whoami({ cookie: `nl-live-cluster=${token}` }),
    redeem({ token: api.token }),
  ]);

  expect(answers.map(({ status }) => status)).toEqual([401, 401, 401]);
});

test.each<[string, (name: string, tokenId: string) => Promise<unknown>]>([
  ["revoked", (_, tokenId) => root.revokeCredential(`token/${tokenId}`)],
  ["disabled", (name) => root.setUser({ name, role: "", disabled: true })],
])("nothing is issued once the invitation or its user is %s", async (name, end) => {
  const { token, tokenId } = await invite(name);

  await end(name, tokenId);

  expect(await (await redeem({ token })).text()).toContain(name);
  expect(
    value(await root.listCredentials()).credentials.filter(({ user }) => user === name),
  ).toHaveLength(1);
});

test("inviting removes no member, also at once", async () => {
  value(await root.setTeam("data", ["ci"]));

  await Promise.all(["m1", "m2", "m3"].map((name) => invite(name, { team: "data" })));

  const team = value(await root.listTeams()).teams.find(({ name }) => name === "data");
  expect(team?.members).toEqual(["ci", "m1", "m2", "m3"]);
});

test("inviting changes no existing user's role", async () => {
  value(await root.setUser({ name: "stored", role: "operator" }));
  const request = { user: "issued", role: "viewer", requestPem: REQUEST_PEM, note: "" };
  value(await root.issueCertificate(request));
  const users = value(await root.listUsers()).users;

  const kept = await Promise.all(["stored", "issued", "root"].map((name) => invite(name)));
  const changed = await root.inviteUser({ name: "issued", role: "admin", team: "other" });

  expect(kept.map(({ role }) => role)).toEqual(["operator", "viewer", "admin"]);
  expect(changed).toMatchObject({
    error: { message: expect.stringContaining("has the role viewer") },
  });
  expect(value(await root.listUsers()).users).toEqual(users);
  expect(value(await root.listTeams()).teams.map(({ name }) => name)).not.toContain("other");
});

test("an invitation with another role ends the earlier links, and one with the same role does not", async () => {
  const mistaken = await invite("dora", { role: "admin" });
  const [terminal, browser] = [await invite("dora", { role: "viewer" }), await invite("dora")];

  const answers = await Promise.all(
    [mistaken, terminal, browser].map(({ token }) => redeem({ token })),
  );

  expect(answers.map(({ status }) => status)).toEqual([410, 200, 200]);
  expect(terminal.warnings).toContain("the earlier link with the role admin no longer works");
});

test("a user without a valid credential does not get the default role", async () => {
  const { token } = await invite("lost", { role: "viewer" });
  const { serial } = (await (await redeem({ token })).json()) as { serial: string };
  value(await root.revokeCredential(`certificate/${serial}`));
  // Nothing else is left of a member whose session has expired.
  value(await root.setTeam("early", ["expired"]));
  await invite("waiting", { role: "viewer", team: "early" });

  const answers = await Promise.all(
    ["lost", "expired"].map((name) => root.inviteUser({ name, role: "", team: "" })),
  );

  const needsRole = { error: { hint: expect.stringContaining("--role") } };
  expect(answers).toMatchObject([needsRole, needsRole]);
  expect((await invite("lost", { role: "viewer" })).role).toBe("viewer");
  expect((await invite("waiting")).role).toBe("viewer");
  expect((await invite("waiting", { role: "operator" })).role).toBe("operator");
});

test.each<[string, boolean, (world: AccessCluster) => void]>([
  ["six days", true, (world) => world.advance(6 * DAY_MILLIS)],
  ["seven days", false, (world) => world.advance(7 * DAY_MILLIS)],
  ["a restore", false, (world) => world.restore(world.save(), true)],
])("after %s, an invitation works: %p", async (_, works, pass) => {
  const world = new AccessCluster();
  const admin = world.personal("ann", "admin", 1e12);
  const { link } = value(await world.call(admin, AccessService.inviteUser, { name: "bea" }));
  const server = {
    ...admin,
    principal: { kind: "node", nodeId: node(1) },
    credential: null,
  } as const;

  pass(world);

  const redeemed = await world.call(server, AccessService.redeemInvitation, {
    token: tokenIn(link),
  });
  expect(redeemed.ok).toBe(works);
});

test("an administrator's login cannot invite, because the certificate would outlast it", async () => {
  const world = new AccessCluster();
  const login = world.personal("ann", "admin", DAY_MILLIS / 2);

  const invited = await world.call(login, AccessService.inviteUser, { name: "bea" });

  expect(invited).toMatchObject({ error: { code: "forbidden" } });
});
