import { expect, test } from "bun:test";
import { allowedUser } from "./user.ts";

const accounts = {
  passwd:
    "app:x:100:101::/:\nops:x:102:0::/:\nadm:x:103:103::/:\nwide:x:4294967295:1::/:\n7:x:8:8::/:\n",
  group: "root:x:0:adm\nwheel:x:0:\nstaff:x:50:app\nwide:x:4294967295:\n",
};

function chosen(user: string, mayBeRoot = false): string {
  const allowed = allowedUser(user, accounts, { uid: 65534, gid: 65534, mayBeRoot });
  return allowed.ok ? allowed.value : allowed.error.detail;
}

test.each([
  ["app", "app"],
  ["100", "100"],
  ["app:staff", "app:staff"],
  ["ops", "ops:65534"],
  ["5000", "5000:65534"],
  ["7", "7:65534"],
  ["adm", "adm:103"],
])("%s runs as %s, outside of group 0", (user, expected) => {
  expect(chosen(user)).toBe(expected);
});

test.each([
  ["app:wheel", "is root"],
  ["app:+0", "is root"],
  ["wide", "an ID above"],
  ["app:wide", "an ID above"],
  ["app:none", "has no group"],
])("%s is rejected", (user, why) => {
  expect(chosen(user)).toContain(why);
});

test("group 0 is kept if the node allows root", () => {
  expect([chosen("ops", true), chosen("app:wheel", true)]).toEqual(["ops", "app:wheel"]);
});
