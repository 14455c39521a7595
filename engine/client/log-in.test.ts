import { expect, spyOn, test } from "bun:test";
import { ok } from "../lib/result.ts";
import * as https from "./call-https.ts";
import { logIn } from "./log-in.ts";

const OPTIONS = { trust: { rejectUnauthorized: true }, token: "a.b.c", requestPem: "" };
const ISSUED = {
  certificatePem: "",
  caPem: "",
  user: "ann",
  role: "viewer",
  expiresAt: 1,
  addresses: [],
};

test.each([
  ["continues after a change of leader", ["indefinite", "no_leader"], "ann"],
  ["fails if no leader is elected", ["no_leader", "no_leader", "no_leader"], "no_leader"],
  ["does not repeat a rejected token", ["unauthenticated"], "unauthenticated"],
])("a login %s", async (_, codes, expected) => {
  const failures = codes.map((code) => ({
    status: 500,
    text: JSON.stringify({ code, detail: "" }),
  }));
  using call = spyOn(https, "callHttps");
  call.mockImplementation(async () =>
    ok(failures.shift() ?? { status: 200, text: JSON.stringify(ISSUED) }),
  );

  const result = await logIn("127.0.0.1:25000", OPTIONS);

  expect(result.ok ? result.value.user : result.error.code).toBe(expected);
});
