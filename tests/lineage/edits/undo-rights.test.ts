import { expect, test } from "bun:test";
import { FEATURE_LEVEL } from "../../../engine/model/feature-level.ts";
import { recordedChanges } from "../../../engine/schedules/api/recorded-changes.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import { nodeInfo } from "../../../engine/state/testing/test-cluster.ts";
import { EditedCluster } from "./edited-cluster.ts";

const DAILY = { cron: "0 2 * * *" };

/** For each change, what keeps this user from undoing it. */
function obstacles(nl: EditedCluster, user: string): readonly string[] | string {
  const read = recordedChanges(nl.context, nl.caller(user), "load");
  return read.ok ? read.value.map(({ obstacle }) => obstacle) : read.error.code;
}

test("an administrator can undo only what leaves another user's jobs with that user", async () => {
  const nl = new EditedCluster();
  const foreign = "the earlier definition belongs to bob";
  for (const fields of [{ run: "false" }, {}, { cron: "0 3 * * *" }])
    await nl.put("load", { ...DAILY, ...fields }, "bob");

  const whilePresent = obstacles(nl, "alice");
  await nl.remove("load");

  expect(whilePresent).toEqual([foreign, ""]);
  expect(obstacles(nl, "alice")).toEqual([foreign, foreign, foreign]);
  expect(obstacles(nl, "bob")).toEqual(["", "", ""]);
});

test("sharing a schedule does not share its changes", async () => {
  const nl = new EditedCluster();
  nl.submitters = ["bob"];
  nl.apply({ kind: "set-team", name: "data", members: ["bob"] });
  await nl.put("load", { ...DAILY, team: "data" });
  const member = { ...nl.caller("bob"), sharedBy: () => nl.state.records(SCHEDULE).get("load") };

  expect(recordedChanges(nl.context, member, "load")).toMatchObject({
    error: { code: "forbidden" },
  });
});

test("an undo does not give the node's account to jobs that a lower role has defined", async () => {
  const nl = new EditedCluster();
  const labels = { "nl.account/user/alice": "admin" };
  nl.apply({ kind: "register-node", node: nodeInfo(1, { featureLevel: FEATURE_LEVEL, labels }) });
  nl.submitters = ["alice"];
  await nl.put("load", { ...DAILY, here: "/srv", machine: "box" });
  await nl.put("load", DAILY);
  await nl.remove("load");

  const withToken = obstacles(nl, "alice");
  nl.submitters = [];

  expect(withToken).toEqual(["", ""]);
  expect(obstacles(nl, "alice")).toEqual([expect.stringContaining("without the admin role"), ""]);
});
