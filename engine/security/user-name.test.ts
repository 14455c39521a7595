import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { formatPrincipal, parsePrincipal } from "./identity.ts";
import { userNameOf } from "./user-name.ts";

test.each([
  ["", "alice", "alice"],
  ["", "Alice.O+nl@Corp.example", "Alice.O+nl@Corp.example"],
  ["ci", "my-org/My_Repo", "ci:my-org~My_Repo"],
  ["", "ci:my-org~x", "ci%3Amy-org%7Ex"],
  ["", "../o'b, é", "%2E.~o%27b%2C%20%C3%A9"],
  ["", "*", "%2A"],
  ["ci", "", null],
  ["", "a\ud800", null],
  ["", "a".repeat(161), null],
])("prefix %j and claim %j give the name %j", (prefix, claim, name) => {
  expect(userNameOf(prefix, claim)).toBe(name);
});

test("a name determines its issuer and claim, and survives being sent as a principal", async () => {
  const tricky = fc.constantFrom(..."aA:/~%2F@.-_, \n=é😀", "ci:");
  const claims = fc.string({ unit: tricky, minLength: 1, maxLength: 10 });

  await fc.assert(
    fc.property(fc.constantFrom("", "ci"), claims, (prefix, claim) => {
      const name = userNameOf(prefix, claim) ?? "";
      const user = { kind: "user", name, role: "viewer" } as const;

      const [safe = "", found = ""] = name.split(":").reverse();
      expect([found, decodeURIComponent(safe.replaceAll("~", "/"))]).toEqual([prefix, claim]);
      expect(parsePrincipal(formatPrincipal(user))).toEqual(user);
    }),
    { numRuns: 1_000 },
  );
});
