import { afterAll, beforeEach, expect, test } from "bun:test";
import { generateKeyPair } from "jose";
import { startIssuer } from "../../../tests/contracts/loopback-issuer.ts";
import { err } from "../../lib/result.ts";
import { ISSUER_DEFAULTS, type IssuerSettings } from "../../model/node/issuer-settings.ts";
import { bunClock } from "../../node/bun-platform.ts";
import { Access } from "./access.ts";
import { Issuer } from "./issuer.ts";

const issuer = await startIssuer();
afterAll(() => issuer.stop());
const { tokenOf } = issuer;
const clock = bunClock();

function accessWith(rules: Partial<IssuerSettings>): Access {
  const settings = { ...ISSUER_DEFAULTS, url: issuer.url, audience: "nl", ...rules };
  const authorities = async () => err({ kind: "unreadable", path: "ca", cause: null } as const);
  const known = [new Issuer(settings, clock)];
  return new Access({ clock, authorities, issuers: () => known });
}

let access: Access;
beforeEach(() => {
  access = accessWith({});
});

test.each([
  [{ groups: ["staff", "ops"], email_verified: true }, "admitted"],
  [{ groups: "dev", email_verified: "true" }, "admitted"],
  [{ groups: ["ops"], email_verified: false }, "forbidden"],
  [{ groups: ["ops"] }, "forbidden"],
  [{ groups: "devops", email_verified: true }, "forbidden"],
  [{ groups: [["ops"]], email_verified: true }, "forbidden"],
])("with required claims, a token with %j is %s", async (claims, expected) => {
  const strict = accessWith({ required: { groups: ["dev", "ops"], email_verified: ["true"] } });

  const verified = await strict.verify(await tokenOf(claims), "api");

  const isAdmitted = verified.ok && verified.value.credential.needsRecord === false;
  expect(verified.ok ? isAdmitted && "admitted" : verified.error.code).toBe(expected);
});

test("an issuer's token identifies a user, who is a viewer by default", async () => {
  const exp = Math.floor(clock.now() / 1_000) + 60;

  const verified = await access.verify(await tokenOf({ role: "admin", exp }), "api");

  expect(verified).toMatchObject({
    ok: true,
    value: {
      user: { kind: "user", name: "alice", role: "viewer" },
      credential: { kind: "login", role: "viewer", expiresAt: (exp + 60) * 1_000 },
    },
  });
});

test("a token that the issuer did not sign for this cluster is rejected", async () => {
  const stranger = await generateKeyPair("RS256");
  const secret = new TextEncoder().encode(JSON.stringify(issuer.publicKey));
  const [, claims] = (await tokenOf()).split(".");
  const unsigned = `${Buffer.from('{"alg":"none"}').toString("base64url")}.${claims}.`;
  const tokens = [
    await tokenOf({}, { key: stranger.privateKey }),
    await tokenOf({}, { key: secret, alg: "HS256" }),
    unsigned,
    await tokenOf({ aud: "another program" }),
    await tokenOf({ exp: Math.floor(clock.now() / 1_000) - 61 }),
    await tokenOf({ nbf: Math.floor(clock.now() / 1_000) + 120 }),
    await tokenOf({ preferred_username: "a".repeat(200) }),
    await tokenOf({ preferred_username: undefined }),
  ];

  const answers = await Promise.all(tokens.map((token) => access.verify(token, "api")));

  const signed = "the token is not signed by its issuer";
  expect(answers.map((answer) => (answer.ok ? "let in" : answer.error.message))).toEqual([
    ...[signed, signed, signed],
    'the token\'s "aud" claim does not have the value that this cluster expects',
    "the token has expired",
    "the token is not valid yet",
    'the token\'s "preferred_username" claim does not give a user name of at most 160 characters',
    'the token has no "preferred_username" claim with a user name',
  ]);
  expect(await access.verify(await tokenOf(), "session")).toMatchObject({ ok: false });
});

test("an unavailable issuer is reported and retried", async () => {
  const token = await tokenOf();
  issuer.state.isDown = true;

  const early = await access.verify(token, "api");
  issuer.state.isDown = false;
  const late = await access.verify(token, "api");

  expect(early).toMatchObject({ ok: false, error: { code: "unreachable" } });
  expect(late.ok).toBe(true);
});

test("tolerates clocks that differ by less than a minute", async () => {
  const now = Math.floor(clock.now() / 1_000);

  expect((await access.verify(await tokenOf({ nbf: now + 30 }), "api")).ok).toBe(true);
  expect((await access.verify(await tokenOf({ exp: now - 30 }), "api")).ok).toBe(true);
});

const ADDRESS = "Ann@corp.example";
const BY_EMAIL = { userClaim: "email" };
const GROUPS = { roles: { admin: ["root"], operator: ["ops"], submitter: ["dev", ADDRESS] } };

test.each<[Partial<IssuerSettings>, Record<string, unknown>, string]>([
  [BY_EMAIL, { email: ADDRESS, email_verified: true }, `${ADDRESS} viewer`],
  [BY_EMAIL, { email: ADDRESS, xms_edov: true }, `${ADDRESS} viewer`],
  [BY_EMAIL, { email: ADDRESS, email_verified: "false" }, "unauthenticated"],
  [BY_EMAIL, { email: ADDRESS }, "unauthenticated"],
  [{}, { preferred_username: ADDRESS }, `${ADDRESS} viewer`],
  [{}, { preferred_username: ADDRESS, email: ADDRESS, email_verified: false }, "unauthenticated"],
  [{}, { preferred_username: ADDRESS, email: "eve@x", email_verified: true }, "unauthenticated"],
  [{ required: { email: [ADDRESS] } }, { email: ADDRESS }, "forbidden"],
  [{ ...GROUPS, groupsClaim: "email" }, { email: ADDRESS }, "alice viewer"],
  [GROUPS, { groups: ["dev", "ops", "other"] }, "alice operator"],
  [{ ...GROUPS, groupsClaim: "realm.roles" }, { realm: { roles: ["dev"] } }, "alice submitter"],
  [{ ...GROUPS, maxRole: "submitter", prefix: "ci" }, { groups: "root" }, "ci:alice submitter"],
])("with the settings %j, the claims %j give: %s", async (rules, claims, expected) => {
  const verified = await accessWith(rules).verify(await tokenOf(claims), "api");

  const user = verified.ok ? verified.value.user : null;
  expect(verified.ok ? `${user?.name} ${user?.role}` : verified.error.code).toBe(expected);
});
