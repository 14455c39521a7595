import { expect, test } from "bun:test";
import { AccessService } from "../../../proto/gen/nl/v1/access.ts";
import type { Role } from "../../security/identity.ts";
import { AccessCluster } from "../testing/access-cluster.ts";
import { value } from "../testing/live-cluster.ts";
import { asOwner, inNameOf, runsAs, startAsOwner } from "./as-owner.ts";

const WORK = { subject: "schedule s", principal: "user/ann", specs: [] };

/** Starts ann's work, which she stored with or without the right to all secrets. */
async function start(roles: { readonly owner: Role; readonly caller: Role }, mayUseAll: boolean) {
  const world = new AccessCluster();
  await world.administer(AccessService.setUser, { name: "ann", role: roles.owner });
  const bea = world.personal("bea", roles.caller, 1e9);
  return startAsOwner(world.machine.state, bea, { ...WORK, mayUseAll });
}

test.each<[Role, Role, boolean, Role, boolean]>([
  ["admin", "admin", true, "admin", true],
  ["admin", "admin", false, "admin", false],
  ["admin", "operator", true, "submitter", true],
  ["submitter", "admin", true, "submitter", false],
])(
  "the work of an %s that an %s starts (stored with all secrets: %p) runs as %s (all secrets: %p)",
  async (owner, caller, wasAllowed, role, mayUseAll) => {
    const submitter = value(await start({ owner, caller }, wasAllowed));

    expect(submitter).toMatchObject({
      caller: { principal: { name: "ann", role }, person: "bea" },
      mayUseAll,
    });
  },
);

test.each<[string, boolean, readonly string[]]>([
  ["no secret", false, []],
  ["only its owner's secret", false, ["own"]],
  ["a secret that has been removed", false, ["removed"]],
  ["another user's secret", true, ["own", "borrowed"]],
  ["a secret whose users have changed since", false, ["borrowed", "changed"]],
])("a rerun of a job with %s may use all secrets: %p", (_, mayUseAll, names) => {
  const world = new AccessCluster();
  const { machine } = world;
  const setSecret = (name: string, user: string) =>
    machine.run({
      kind: "set-secret",
      name,
      sealed: "",
      sealedBy: "ca",
      users: [user],
      mayChangeAny: true,
    });
  setSecret("own", "alice");
  setSecret("borrowed", "bob");
  const secrets = names.map((name, i) => ({ name, variable: `SECRET_${i}` }));
  machine.submit(1, { secrets });
  setSecret("changed", "bob");
  const original = { subject: "job 1", principal: "user/alice", jobs: [machine.job(1)] };

  const rerun = asOwner(machine.state, world.personal("bea", "operator", 1e9), original);

  expect(rerun).toMatchObject({ value: { mayUseAll } });
});

test("nobody starts the work of an owner who may no longer submit jobs", async () => {
  const started = await start({ owner: "viewer", caller: "admin" }, false);

  expect(started).toMatchObject({
    error: { message: expect.stringContaining("no longer submit") },
  });
});

test("a rerun names its owner only to other callers", () => {
  const world = new AccessCluster();

  const named = ["ann", "bea"].map((name) => runsAs(world.personal(name, "admin", 1e9), WORK));

  expect(named).toEqual([{}, { runsAs: "ann" }]);
});

test("the log names a second person only if the caller is not the owner", () => {
  const world = new AccessCluster();

  const callers = ["ann", "bea"].map((name) =>
    inNameOf(world.personal(name, "admin", 1e9), WORK, false),
  );

  expect(callers.map(({ person }) => person)).toEqual([undefined, "bea"]);
});
