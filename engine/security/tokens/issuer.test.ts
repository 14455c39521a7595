import { afterAll, beforeEach, expect, test } from "bun:test";
import { generateKeyPair } from "jose";
import { startIssuer } from "../../../tests/contracts/loopback-issuer.ts";
import { err } from "../../lib/result.ts";
import { bunClock } from "../../node/bun-platform.ts";
import { Access } from "./access.ts";
import { Issuer } from "./issuer.ts";

const issuer = await startIssuer();
afterAll(() => issuer.stop());
const { tokenOf } = issuer;
const clock = bunClock();

function accessRequiring(required: Record<string, readonly string[]>): Access {
  const settings = { url: issuer.url, audience: "nl", userClaim: "preferred_username", required };
  const authorities = async () => err({ kind: "unreadable", path: "ca", cause: null } as const);
  const known = new Issuer(settings, clock);
  return new Access({ clock, authorities, issuer: () => known });
}

let access: Access;
beforeEach(() => {
  access = accessRequiring({});
});

test.each([
  [{ groups: ["staff", "ops"], email_verified: true }, "admitted"],
  [{ groups: "dev", email_verified: "true" }, "admitted"],
  [{ groups: ["ops"], email_verified: false }, "forbidden"],
  [{ groups: ["ops"] }, "forbidden"],
  [{ groups: "devops", email_verified: true }, "forbidden"],
  [{ groups: [["ops"]], email_verified: true }, "forbidden"],
])("with required claims, a token with %j is %s", async (claims, expected) => {
  const strict = accessRequiring({ groups: ["dev", "ops"], email_verified: ["true"] });

  const verified = await strict.verify(await tokenOf(claims), "api");

  const isAdmitted = verified.ok && verified.value.shown.needsRecord === false;
  expect(verified.ok ? isAdmitted && "admitted" : verified.error.code).toBe(expected);
});

test("an issuer's token identifies a user, who is a viewer by default", async () => {
  const exp = Math.floor(clock.now() / 1_000) + 60;

  const verified = await access.verify(await tokenOf({ role: "admin", exp }), "api");

  expect(verified).toMatchObject({
    ok: true,
    value: {
      user: { kind: "user", name: "alice", role: "viewer" },
      shown: { kind: "login", role: "viewer", expiresAt: exp * 1_000 },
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
    await tokenOf({ exp: Math.floor(clock.now() / 1_000) - 1 }),
    await tokenOf({ preferred_username: "alice@example.com" }),
    await tokenOf({ preferred_username: undefined }),
  ];

  const answers = await Promise.all(tokens.map((token) => access.verify(token, "api")));

  const signed = "the token is not signed by its issuer";
  expect(answers.map((answer) => (answer.ok ? "let in" : answer.error.message))).toEqual([
    ...[signed, signed, signed],
    'the token\'s "aud" claim does not have the value that this cluster expects',
    "the token has expired",
    'the token\'s "preferred_username" claim is "alice@example.com", ' +
      "which is not a valid user name",
    'the token has no "preferred_username" claim with a user name',
  ]);
  expect(await access.verify(await tokenOf(), "session")).toMatchObject({ ok: false });
});

test("an unavailable issuer is reported and retried", async () => {
  const token = await tokenOf();
  issuer.state.isAway = true;

  const early = await access.verify(token, "api");
  issuer.state.isAway = false;
  const late = await access.verify(token, "api");

  expect(early).toMatchObject({ ok: false, error: { code: "unreachable" } });
  expect(late.ok).toBe(true);
});
