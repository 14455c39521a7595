import { expect, test } from "bun:test";
import { EditedCluster } from "./edited-cluster.ts";

/** What a schedule gets from its owner, and so can lose without a change of its file. */

const DAILY = { cron: "0 2 * * *" };

test.each([
  [null, { keep: "400d" }, "alice"],
  [{}, { keep: "400d" }, "alice"],
  [{ keep: 50 }, { keep: 50 }, "bob"],
])("a quota does not cut keep in a change from %j to %j by %s", async (from, to, owner) => {
  const nl = new EditedCluster();
  nl.apply({ kind: "set-quota", user: "alice", running: 0, jobs: 100, share: 0 });
  nl.apply({ kind: "set-quota", user: "bob", running: 0, jobs: 10, share: 0 });
  if (from !== null) await nl.put("load", { ...DAILY, ...from });

  expect(await nl.put("load", { ...DAILY, ...to }, owner)).toEqual([]);
});
