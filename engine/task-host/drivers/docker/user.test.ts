import { expect, test } from "bun:test";
import type Dockerode from "dockerode";
import { paddingAfter, tarHeader } from "../../../lib/files/tar-header.ts";
import { ok } from "../../../lib/result.ts";
import type { IdLookup } from "../allowed-ids.ts";
import { allowedUser, checkedUser, ImageUsers, rootlessUser } from "./user.ts";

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

test.each([
  ["", "", true, "0:0"],
  ["root", "", true, "0:0"],
  ["app", "1000:1000", true, "0:0"],
  ["1000:1000", "", true, "1000:1000"],
  ["5000", "", true, "5000:65534"],
  ["", "1000:1000", false, "1000:1000"],
  ["", "", false, "1000:1000"],
])(
  "under a rootless daemon, image user %p with job user %p (nl's own: %p) runs as %s",
  (imageUser, user, isOwnAccount, expected) => {
    const launch = { spec: { user }, uid: 1000, gid: 1000, mayBeRoot: false, isOwnAccount };

    expect(rootlessUser(imageUser, accounts, launch)).toEqual(ok(expected));
  },
);

/** For a job with a volume, on a node on which `taken` is the ID of an account and of a group. */
async function withVolume(user: string, taken: number): Promise<string> {
  const allowedIds = { uids: [65534], gids: [65534], account: undefined };
  const launch = { uid: 65534, gid: 65534, mayBeRoot: false, allowedIds };
  const lookup: IdLookup = async (_, id) => ok(id === taken ? ["taken"] : null);
  const checked = await checkedUser(user, accounts, launch, lookup);
  return checked.ok ? checked.value : checked.error.detail;
}

test.each([
  ["app", 100, "uid=100"],
  ["app", 101, "gid=101"],
  ["100", 101, "gid=101"],
  ["app:staff", 50, "gid=50"],
  ["5000", 5000, "uid=5000"],
  ["7", 7, "uid=7"],
  ["7", 8, "uid=8"],
])("with a volume, %s is rejected if the node has the ID %d", async (user, taken, listed) => {
  expect(await withVolume(user, taken)).toEndWith(`--allow ${listed}`);
});

test("with a volume, a user loses its other groups only if the node has one of them", async () => {
  expect([await withVolume("app", 50), await withVolume("app", 51)]).toEqual(["app:101", "app"]);
});

test("the extended header of an account file is not taken for its content", async () => {
  const content = Buffer.from("app:x:7:7\n");
  const file = { link: "", size: content.length, isExecutable: false, modifiedMillis: 0 };
  const header = [...tarHeader({ ...file, name: "long".repeat(30) })];
  const getArchive = async () => [...header, content, Buffer.alloc(paddingAfter(content.length))];

  const read = await new ImageUsers().accounts(
    { getArchive } as unknown as Dockerode.Container,
    "1",
  );

  expect(read).toMatchObject({ value: { passwd: "app:x:7:7\n" } });
});
