import { beforeAll, describe, expect, test } from "bun:test";
import { ok } from "../../lib/result.ts";
import type { UnixMillis } from "../../model/ids.ts";
import { type Authority, createAuthority } from "../certificates/certificates.ts";
import type { LoadAuthorities } from "../certificates/held-certificates.ts";
import { Access } from "./access.ts";
import type { User } from "./tokens.ts";

const HOUR_MILLIS = 3_600_000;
const ALICE: User = { kind: "user", name: "alice", role: "operator" };

let blue: Authority;
let red: Authority;
let now = 1_800_000_000_000 as UnixMillis;

const GUEST = { user: ALICE, serial: "5f1c", until: (now + 12 * HOUR_MILLIS) as UnixMillis };

beforeAll(async () => {
  [blue, red] = [await authority("blue"), await authority("blue")];
});

async function authority(clusterId: string): Promise<Authority> {
  const made = await createAuthority({ clusterId, now });
  if (!made.ok) throw new Error(made.error.kind);
  return made.value;
}

/** The same list each time, as a node has it. */
function held(...all: readonly Authority[]): LoadAuthorities {
  const loaded = ok(all);
  return async () => loaded;
}

const serverOf = (ca: Authority): Access =>
  new Access({
    authorities: held(ca),
    clock: { now: () => now, monotonicMillis: () => 0 },
  });

async function tokenOf(ca: Authority, use: "api" | "session" = "api"): Promise<string> {
  const server = serverOf(ca);
  const issued = await (use === "api"
    ? server.issueToken({ user: ALICE, expiresAt: (now + HOUR_MILLIS) as UnixMillis, parent: null })
    : server.issueSession(GUEST));
  return issued.ok ? issued.value.token : "";
}

describe("a token", () => {
  test("is accepted by every server of its cluster until it expires", async () => {
    const token = await tokenOf(blue);
    const other = serverOf(blue);

    const early = await other.verify(token, "api");
    now = (now + HOUR_MILLIS + 1_000) as UnixMillis;
    const late = await other.verify(token, "api");

    expect(early).toMatchObject(
      ok({ user: ALICE, credential: { kind: "token", role: "operator" } }),
    );
    expect(late).toMatchObject({ ok: false, error: { message: "the token has expired" } });
  });

  test("is rejected by other clusters, and for another kind of use", async () => {
    const server = serverOf(blue);
    const [head, , signature] = (await tokenOf(blue)).split(".");
    const claims = {
      sub: "alice",
      role: "admin",
      iss: "blue",
      aud: "api",
      exp: now,
      iat: now,
      jti: "x",
    };
    const forged = Buffer.from(JSON.stringify(claims)).toString("base64url");
    const unsigned = Buffer.from('{"alg":"none"}').toString("base64url");

    const tokens = [
      ...[await tokenOf(red), await tokenOf(blue, "session"), "", "a.b.c"],
      ...[`${head}.${forged}.${signature}`, `${unsigned}.${forged}.`],
    ];

    for (const token of tokens) {
      const rejected = await server.verify(token, "api");
      expect(rejected).toMatchObject({ ok: false, error: { code: "unauthenticated" } });
      if (token !== "") expect(JSON.stringify(rejected)).not.toContain(token);
    }
  });
});

describe("a browser login code", () => {
  test("works once, within two minutes, on the node that created it", () => {
    const server = serverOf(blue);
    const codes = [server.createCode(GUEST), server.createCode(GUEST)];
    const [code = "", old = ""] = codes.map((made) => (made.ok ? made.value.code : ""));

    const answers = [
      serverOf(blue).redeemCode(code),
      server.redeemCode(code),
      server.redeemCode(code),
    ];
    now = (now + 121_000) as UnixMillis;

    expect(answers).toEqual([null, GUEST, null]);
    expect(server.redeemCode(old)).toBeNull();
  });

  test("is still created for others when one user requests thousands", () => {
    const server = serverOf(blue);
    for (let i = 0; i < 2_000; i++) server.createCode(GUEST);

    expect(server.createCode({ ...GUEST, user: { ...ALICE, name: "bob" } }).ok).toBe(true);
  });
});

test("a session keeps its id however its signature is spelled", async () => {
  const server = serverOf(blue);
  const token = await tokenOf(blue, "session");
  // The last character of the signature has bits that decoders ignore.
  const respelled =
    token.slice(0, -1) + String.fromCharCode(token.charCodeAt(token.length - 1) + 1);
  const idOf = async (text: string) => {
    const verified = await server.verify(text, "session");
    return verified.ok ? verified.value.credential.endsWith : "rejected";
  };

  const id = await idOf(token);

  expect(id).toStartWith("session/");
  expect([id, "rejected"]).toContain(await idOf(respelled));
  expect(await idOf(await tokenOf(blue, "session"))).not.toBe(id);
});
