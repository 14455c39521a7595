import { expect, test } from "bun:test";
import { err, ok } from "../../lib/result.ts";
import { SPEC_DEFAULTS } from "../../model/job-fields/spec-defaults.ts";
import type { JobSpec } from "../../model/job-spec.ts";
import { restricted } from "../../model/jobs/restricted.ts";
import { type Account, NO_PERMISSIONS, type Permissions } from "../../model/node/permissions.ts";
import { allowedIds, type IdLookup, lookUpId, rejectIds, sharedMountRules } from "./allowed-ids.ts";

const DATABASES = {
  passwd: ["root:x:0", "alice:x:1001", "bob:x:1002", "nl:x:900", "nobody:x:65534"],
  group: [
    "root:x:0:",
    "alice:x:1001:",
    "bob:x:1002:",
    "nl:x:900:",
    "lab:x:50:eve,bob",
    "disk:x:6:",
  ],
};
const lookup: IdLookup = async (database, id) =>
  ok(DATABASES[database].map((row) => row.split(":")).find((row) => row[2] === `${id}`) ?? null);

const account = (id: number, name: string): Account => ({
  principal: "user/bob",
  name,
  uid: id,
  gid: id,
  home: "/",
  needsAdmin: name === "nl",
});
const BOB = { accounts: [account(1002, "bob")] };
const OWNER = { owner: { principal: "user/bob", uid: 900, gid: 900 } } as const;
const SPEC: JobSpec = {
  ...SPEC_DEFAULTS,
  name: "",
  command: ["x"],
  image: "",
  env: {},
  labels: {},
  volumes: [{ source: "cache", target: "/c", readOnly: false }],
};
const READS = { ...SPEC, volumes: [{ source: "/data", target: "/c", readOnly: true }] };

async function rejection(user: string, node: Partial<Permissions>, spec = SPEC, find = lookup) {
  const [uid = 0, gid = 0] = user.split(":").map(Number);
  const allowed = allowedIds({ spec, principal: "user/bob" }, { ...NO_PERMISSIONS, ...node });
  return (await rejectIds({ uids: [uid], gids: [gid] }, allowed, find))?.detail ?? null;
}

test.each<[string, string, Partial<Permissions>, JobSpec?]>([
  ["nobody", "65534:65534", {}],
  ["IDs that the node does not know", "5000:5000", {}],
  ["its owner's account", "1002:1002", BOB],
  ["a group of its owner's account", "1002:50", BOB],
  ["IDs that the node lists", "1001:6", { uids: [1001], gids: [6] }],
  ["root, if the node allows it", "0:0", { rootUser: true }],
  ["any ID, for the node's owner", "1001:6", OWNER],
  ["any ID, if it has no volume after all", "1001:6", {}, { ...SPEC, volumes: [] }],
])("a job with a volume may run as %s", async (...[, user, node, spec]) => {
  expect(await rejection(user, node, spec)).toBeNull();
});

test.each<[string, Partial<Permissions>, JobSpec, string]>([
  ["1001:5000", BOB, SPEC, "use --user 1002:1002, or nl agent --allow uid=1001"],
  ["1002:6", BOB, SPEC, "--allow gid=6"],
  ["1001:1001", {}, READS, "use --user 65534:65534, or nl agent --allow uid=1001,gid=1001"],
  ["1001:1001", { uids: [1001] }, SPEC, "--allow gid=1001"],
  ["5000:50", {}, SPEC, "--allow gid=50"],
  ["1001:5000", OWNER, restricted(SPEC), "--allow uid=1001"],
  ["900:5000", { accounts: [account(900, "nl")] }, restricted(SPEC), "--allow uid=900"],
])("a job with a volume cannot run as %s (%#)", async (user, node, spec, remedy) => {
  expect(await rejection(user, node, spec)).toEndWith(remedy);
});

test("an ID that cannot be looked up is rejected", async () => {
  const detail = await rejection("5000:5000", {}, SPEC, async () => err("timed out"));

  expect(detail).toBe("user: cannot look up uid 5000: timed out: use --user 65534:65534");
});

test("finds the accounts and groups of this machine", async () => {
  expect(await lookUpId("passwd", 0)).toEqual(ok(expect.arrayContaining(["root"])));
  expect(await lookUpId("group", 2_000_000_001)).toEqual(ok(null));
});

test("a job cannot make set-uid files of nl's account in a writable volume", () => {
  const allowed = allowedIds({ spec: SPEC, principal: "user/bob" }, NO_PERMISSIONS);

  expect(sharedMountRules({ spec: SPEC, allowedIds: allowed }, 1000)).not.toEqual([]);
  expect(sharedMountRules({ spec: SPEC, allowedIds: allowed }, 0)).toEqual([]);
  expect(sharedMountRules({ spec: READS, allowedIds: allowed }, 1000)).toEqual([]);
  expect(sharedMountRules({ spec: SPEC, allowedIds: undefined }, 1000)).toEqual([]);
});
