import { expect, test } from "bun:test";
import { healthMessage } from "../../../engine/schedules/api/alerts.ts";
import { nodeInfo } from "../../../engine/state/testing/test-cluster.ts";
import { EditedCluster } from "./edited-cluster.ts";

/** Bob's `report` needs Alice's `build`. */

const BUILD = { cron: "0 2 * * *", team: "data" };
const REPORT = { needs: ["build"], team: "data", here: "/home/bob", machine: "box" };

function setMembers(nl: EditedCluster, ...members: readonly string[]): void {
  nl.apply({ kind: "set-team", name: "data", members });
  nl.work();
}

/** Without its machine, the times of `report` would be deferred. */
function registerBox(nl: EditedCluster): void {
  const labels = { "nl.machine": "box", "nl.account/user/alice": "", "nl.account/user/bob": "" };
  const box = nodeInfo(1, { labels });
  nl.apply({ kind: "register-node", node: box });
}

function withTeam(): EditedCluster {
  const nl = new EditedCluster();
  nl.submitters = ["alice", "bob", "cy", "team:data"];
  registerBox(nl);
  setMembers(nl, "alice", "bob");
  return nl;
}

/** Both have succeeded on the first day. */
async function afterOneDay(): Promise<EditedCluster> {
  const nl = withTeam();
  await nl.put("build", BUILD);
  await nl.put("report", REPORT, "bob");
  nl.until("01T12");
  expect(nl.runs("report")).toEqual(["01T02 completed"]);
  return nl;
}

const alertOf = (nl: EditedCluster): string =>
  healthMessage(nl.state, "report")
    .alerts.map(({ kind, detail }) => `${kind}: ${detail}`)
    .join();

test.each([
  ["alice", undefined, "bob", undefined, "neither schedule has a team"],
  ["alice", undefined, "bob", "data", "build is not shared with team data"],
  ["alice", "data", "bob", "web", "report is not shared with team data"],
  ["alice", "data", "cy", "data", "cy is not an active member"],
  ["cy", "data", "bob", "data", "cy is not an active member"],
  ["root", "web", "admin", "web", "team web does not exist"],
])(
  "rejects a need of %s's with team %p by %s with team %p",
  async (owner, team, user, own, cause) => {
    const nl = withTeam();
    await nl.put("build", { ...BUILD, team }, owner);

    await expect(nl.put("report", { ...REPORT, team: own }, user)).rejects.toThrow(cause);
  },
);

test.each(["root", "team:data"])("a take-over by %s keeps the need", async (owner) => {
  const nl = await afterOneDay();
  nl.submitters = ["alice", "bob"];

  const effects = await nl.put("build", BUILD, owner);
  nl.apply({ kind: "set-user", name: "team:data", role: "submitter", disabled: null });
  nl.until("02T12");

  expect([effects, nl.runs("report")[1]]).toEqual([["shared build"], "02T02 completed"]);
});

test("the need of an administrator's schedule ends with that role", async () => {
  const nl = await afterOneDay();
  await nl.put("build", BUILD, "root");

  nl.apply({ kind: "set-user", name: "other", role: "admin", disabled: null });
  nl.apply({ kind: "set-user", name: "root", role: "submitter", disabled: null });
  nl.until("02T12");

  expect(alertOf(nl)).toMatch(/^stuck: .*root is not an active member of team data/);
});

test("new times and the loss of the team are not blocked, and name the colleague's schedule", async () => {
  const nl = await afterOneDay();

  const moved = await nl.put("build", { ...BUILD, cron: "0 4 * * *" });
  const unshared = await nl.put("build", { cron: "0 4 * * *" });
  nl.until("02T12");

  expect([moved, unshared]).toEqual([["shared report"], ["held report"]]);
  expect(nl.runs("report")[1]).toBe("02T04 waiting");
  expect(alertOf(nl)).toContain('alice must set "team: data" on build');
});

test("an heir keeps its times if the colleague's schedule loses them", async () => {
  const nl = await afterOneDay();
  nl.apply({
    kind: "set-secret",
    name: "hook",
    sealed: "s",
    sealedBy: "k",
    users: [],
    mayChangeAny: false,
  });

  const effects = await nl.put("build", {
    team: "data",
    webhook: { verify: "bearer", secret: "hook" },
  });
  nl.until("02T12");

  expect(effects).toContain("shared report");
  expect(nl.runs("report")[1]).toStartWith("02T02");
});

test("a cycle across owners is rejected", async () => {
  const nl = await afterOneDay();

  await expect(nl.put("build", { ...BUILD, needs: ["report"] })).rejects.toThrow("cycle");
});

test.each([null, "data", "web"])(
  "a day on which the need was removed waits for its backfill (team of a namesake: %p)",
  async (team) => {
    const nl = await afterOneDay();

    expect(await nl.remove("build")).toContain("held report");
    if (team !== null) await nl.put("build", { cron: "0 5 * * *", team }, "cy");
    nl.until("02T12");
    if (team !== null) await nl.remove("build");
    await nl.put("build", BUILD);

    expect(nl.runs("report")).toEqual(["01T02 completed", "02T02 waiting"]);
    expect(alertOf(nl)).toStartWith("stuck");
    await nl.followRemedy("report");
    expect([nl.runs("build")[1], nl.runs("report")[1]]).toEqual([
      "02T02 completed",
      "02T02 completed",
    ]);
  },
);

test.each([
  ["build", { ...BUILD, cron: "0 4 * * *" }, "alice"],
  ["report", REPORT, "bob"],
])(
  "applying %s unchanged copies the times that an invalid need has missed",
  async (name, fields, owner) => {
    const nl = await afterOneDay();
    setMembers(nl, "alice");
    await nl.put("build", { ...BUILD, cron: "0 4 * * *" });
    nl.until("02T12");
    setMembers(nl, "alice", "bob");

    await nl.put(name, fields, owner);
    nl.until("03T12");

    expect(nl.runs("report").map((run) => run.slice(0, 5))).toEqual(["01T02", "02T02", "03T04"]);
  },
);

test("after a plain restore, runs wait until the team exists again", async () => {
  const nl = await afterOneDay();

  nl.restore();
  registerBox(nl);
  nl.until("02T12");
  const alert = alertOf(nl);
  setMembers(nl, "alice", "bob");

  expect(alert).toMatch(/^stuck: .*team data does not exist/);
  expect(nl.runs("report")[1]).toBe("02T02 completed");
});

test("the upgrade releases a run that a take-over stranded", () => {
  const nl = EditedCluster.upgraded("a run that a take-over stranded at level 10");
  const before = nl.runs("report");

  registerBox(nl);
  nl.until("01T13");

  expect([before, nl.runs("report")]).toEqual([["01T02 waiting"], ["01T02 completed"]]);
});
