import { afterAll, beforeAll, expect, spyOn, test } from "bun:test";
import { AccessService, type InviteUserRequest } from "../../../proto/gen/nl/v1/access.ts";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { err } from "../../lib/result.ts";
import { nlError } from "../../model/error-code.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { parseInvitation } from "../../model/users/invitation.ts";
import { createKeyRequest } from "../../security/certificates/certificates.ts";
import { Access } from "../../security/tokens/access.ts";
import type { CredentialRecord } from "../../state/access/credential.ts";
import { node } from "../../state/testing/test-cluster.ts";
import type { Call } from "../http/route.ts";
import type { Caller } from "../pipeline/caller.ts";
import { AccessCluster, REQUEST_PEM } from "../testing/access-cluster.ts";
import { LiveCluster, value } from "../testing/live-cluster.ts";
import { isLongLivedCertificate } from "./credential-grant.ts";
import { invitationRoute } from "./invitation-route.ts";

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

test("removing a user revokes her open invitations, and no other", async () => {
  const [first, second, other] = [await invite("ida"), await invite("ida"), await invite("jo")];

  value(await root.removeUser("ida"));

  const answers = await Promise.all([first, second, other].map(({ token }) => redeem({ token })));
  expect(answers.map(({ status }) => status)).toEqual([410, 410, 200]);
});

test("neither fetching the link nor a bad request uses it up, and it gives a certificate", async () => {
  const { link, token } = await invite("cy", { role: "viewer", team: "web" });
  const { requestPem, keyPem } = await createKeyRequest();

  await Promise.all(["GET", "HEAD"].map((method) => fetch(link, { method })));
  const bad = await redeem({ token, requestPem: "no request" });
  const malformed = await redeem({ token, role: "admin" });
  const answer = await redeem({ token, requestPem });
  const login = (await answer.json()) as { certificatePem: string };

  expect([bad.status, malformed.status]).toEqual([400, 400]);
  expect(answer.headers.has("set-cookie")).toBe(false);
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
  expect(await answers[2].text()).toContain("this invitation has expired, or is not from this");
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
  for (const answer of answers) expect(answer).toMatchObject(needsRole);
  expect((await invite("lost", { role: "viewer" })).role).toBe("viewer");
  expect((await invite("waiting")).role).toBe("viewer");
  expect((await invite("waiting", { role: "operator" })).role).toBe("operator");
});

/** A cluster in virtual time, in which ann invites. */
function virtualCluster() {
  const world = new AccessCluster();
  const ann = world.personal("ann", "admin", 1e12);
  const server = {
    ...ann,
    principal: { kind: "node", nodeId: node(1) },
    credential: null,
  } as const;
  const tryInvite = (fields: Partial<InviteUserRequest> = {}, caller: Caller = ann) =>
    world.call(caller, AccessService.inviteUser, { name: "bea", ...fields });
  return {
    world,
    ann,
    tryInvite,
    link: async (fields: Partial<InviteUserRequest> = {}) => value(await tryInvite(fields)).link,
    accept: (link: string, requestPem = "") =>
      world.call(server, AccessService.redeemInvitation, { token: tokenIn(link), requestPem }),
  };
}

type Virtual = ReturnType<typeof virtualCluster>;

test.each<[string, boolean, (world: AccessCluster) => void]>([
  ["six days", true, (world) => world.advance(6 * DAY_MILLIS)],
  ["seven days", false, (world) => world.advance(7 * DAY_MILLIS)],
  ["a restore", false, (world) => world.restore(world.save(), true)],
])("after %s, an invitation works: %p", async (_, works, pass) => {
  const { world, link, accept } = virtualCluster();
  const made = await link();

  pass(world);

  expect((await accept(made)).ok).toBe(works);
});

test("an administrator's login cannot invite, because the certificate would outlast it", async () => {
  const { world, tryInvite } = virtualCluster();
  const login = world.personal("ann", "admin", DAY_MILLIS / 2);

  expect(await tryInvite({}, login)).toMatchObject({ error: { code: "forbidden" } });
});

test("an administrator's certificate can still invite in its last hour", async () => {
  const { world, ann, tryInvite } = virtualCluster();
  const request = { user: "ann", role: "admin", requestPem: REQUEST_PEM };
  const issued = value(await world.call(ann, AccessService.issueCertificate, request));
  const holder = await world.present("ann", issued);

  world.advance(holder.credential.expiresAt - world.now - DAY_MILLIS / 24);

  expect((await tryInvite({}, holder)).ok).toBe(true);
});

test.each([
  ["token/a", 90, false],
  ["certificate/a", 0.5, false],
  ["certificate/a", 90, true],
])("the record %s for %p days is a long-lived certificate: %p", (id, days, expected) => {
  const record = { id, createdAt: DAY_MILLIS, expiresAt: (1 + days) * DAY_MILLIS };

  expect(isLongLivedCertificate(record as CredentialRecord)).toBe(expected);
});

test("neither a long-lived token nor a caller without a credential can invite", async () => {
  const { world, ann, tryInvite } = virtualCluster();
  const request = { lifetimeMillis: 90 * DAY_MILLIS };
  const issued = value(await world.call(ann, AccessService.createToken, request));
  // Without its record, only its kind distinguishes a token from a certificate.
  const token = await world.present("ann", issued);
  const unlisted = { ...token, credential: { ...token.credential, id: "unlisted" } };

  const answers = await Promise.all(
    [token, unlisted, { ...ann, credential: null }].map((caller) => tryInvite({}, caller)),
  );

  for (const answer of answers) expect(answer).toMatchObject({ error: { code: "forbidden" } });
});

test.each<[string, Partial<InviteUserRequest>, string]>([
  ["an invalid name", { name: "a b" }, "invalid user name"],
  ["an unknown role", { role: "boss" }, "unknown role"],
  ["an unknown role for an existing user", { name: "ann", role: "boss" }, "unknown role"],
  ["a team as the user", { name: "team:data" }, "is the name of a team"],
  ["a disabled user", { name: "left" }, "user left is disabled"],
  ["an invalid team", { team: "a b" }, "team name"],
])("an invitation with %s is rejected, and records nothing", async (_, fields, message) => {
  const { world, tryInvite } = virtualCluster();
  await world.administer(AccessService.setUser, { name: "left", role: "viewer", disabled: true });
  const before = world.machine.state.appliedIndex;

  const invited = await tryInvite(fields);

  expect(invited.ok ? "" : invited.error.message).toContain(message);
  expect(world.machine.state.appliedIndex).toBe(before);
});

test.each<[string, Partial<Pick<AccessCluster, "droppedKind" | "hasCaKey">>]>([
  ["the user cannot join the team", { droppedKind: "set-team" }],
  ["the earlier link cannot be revoked", { droppedKind: "revoke-credential" }],
  ["it cannot be recorded", { droppedKind: "add-credential" }],
  ["it cannot be signed", { hasCaKey: false }],
])("no link is returned if %s", async (_, failure) => {
  const { world, link, tryInvite } = virtualCluster();
  await link({ role: "admin" });
  Object.assign(world, failure);

  expect((await tryInvite({ role: "viewer", team: "data" })).ok).toBe(false);
});

test.each<[string, Partial<Pick<AccessCluster, "droppedKind" | "hasCaKey">>, boolean]>([
  ["the link cannot be revoked", { droppedKind: "revoke-credential" }, true],
  ["the session cannot be recorded", { droppedKind: "add-credential" }, false],
])("no session is returned if %s", async (_, failure, staysValid) => {
  const { world, link, accept } = virtualCluster();
  const made = await link();
  Object.assign(world, failure);

  const failed = await accept(made);
  world.droppedKind = null;

  expect(failed.ok).toBe(false);
  expect((await accept(made)).ok).toBe(staysValid);
});

test("a session that cannot be signed does not use up the invitation", async () => {
  const { link, accept } = virtualCluster();
  const made = await link();
  const error = nlError("refused", "this node cannot read the cluster's CA", "try another server");
  // Without `hasCaKey`, the link would already fail its verification.
  const signing = spyOn(Access.prototype, "issueSession").mockResolvedValue(err(error));

  const failed = await accept(made).finally(() => signing.mockRestore());

  expect(failed).toEqual(err(error));
  expect((await accept(made)).ok).toBe(true);
});

test("a server that cannot read its CA does not report the invitation as expired", async () => {
  const access = new Access({
    clock: { now: () => 0 as UnixMillis, monotonicMillis: () => 0 },
    authorities: async () => err({ kind: "malformed", path: "ca.pem" }),
  });
  const request = new Request(`${servers[0]}/v1/invitations/redeem`, {
    method: "POST",
    body: JSON.stringify({ token: "any" }),
  });

  const answer = await invitationRoute.handle({ deps: { access }, request } as Call);

  expect(await answer.json()).toMatchObject({ code: "refused", hint: "try another server" });
});

test.each<[string, (cluster: Virtual) => unknown]>([
  ["has expired", ({ world }) => world.advance(7 * DAY_MILLIS)],
  ["was replaced", ({ link }) => link({ role: "viewer" })],
])("a new invitation does not report an earlier link that %s", async (_, end) => {
  const cluster = virtualCluster();
  await cluster.link({ role: "admin" });
  await end(cluster);

  const { warnings } = value(await cluster.tryInvite({ role: "viewer" }));

  expect(warnings.join()).not.toContain("earlier link");
});

test("an invitation revokes neither the links of others nor the user's tokens", async () => {
  const { world, ann, link, accept } = virtualCluster();
  const other = await link({ name: "cy", role: "viewer" });
  await world.administer(AccessService.setUser, { name: "bea", role: "operator" });
  const issued = await world.call(ann, AccessService.createToken, { user: "bea", role: "viewer" });
  const token = await world.present("bea", value(issued));

  await link({ role: "operator" });

  expect((await accept(other)).ok).toBe(true);
  expect(world.identify(token)).not.toBeNull();
});

test("the role of an expired session, or of a revoked link, is not given again", async () => {
  const { world, link, accept, tryInvite } = virtualCluster();
  value(await accept(await link({ role: "admin" })));
  const { tokenId } = value(await tryInvite({ name: "cy", role: "admin" }));
  await world.administer(AccessService.revokeCredential, { id: `token/${tokenId}` });
  world.advance(91 * DAY_MILLIS);

  expect(await tryInvite()).toMatchObject({ error: { hint: expect.stringContaining("--role") } });
  expect(await tryInvite({ name: "cy" })).toMatchObject({ value: { role: "submitter" } });
});

test("a login reports the role that the user was given after the invitation", async () => {
  const { world, link, accept } = virtualCluster();
  const made = await link({ role: "operator" });
  await world.administer(AccessService.setUser, { name: "bea", role: "viewer" });

  expect(await accept(made)).toMatchObject({ value: { login: { role: "viewer" } } });
});

test("the list of credentials shows which logins are browser sessions", async () => {
  const { world, ann, link, accept } = virtualCluster();

  value(await accept(await link({ name: "browser" })));
  value(await accept(await link({ name: "terminal" }), REQUEST_PEM));

  const { credentials } = value(await world.call(ann, AccessService.listCredentials, {}));
  const valid = credentials.filter(({ revoked }) => !revoked);
  const notes = valid.map((one) => `${one.user}: ${one.note}`);
  expect(notes.sort()).toEqual(["browser: invited, browser session", "terminal: invited"]);
});
