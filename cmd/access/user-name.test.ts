import { expect, test } from "bun:test";
import { certificateUser, safeName } from "./user-name.ts";

test.each([
  ["alice", "alice"],
  ["Alice.Smith", "alice.smith"],
  ["DOMAIN\\bob", "domain-bob"],
  ["-_x_-", "x"],
  ["łukasz", "ukasz"],
  ["", "user"],
  ["日本", "user"],
  ["a".repeat(80), "a".repeat(60)],
])("%p becomes the certificate name %p", (name, safe) => {
  expect(safeName(name)).toBe(safe);
});

test("an empty environment does not produce the user name unknown", () => {
  expect(certificateUser({})).not.toBe("unknown");
});
