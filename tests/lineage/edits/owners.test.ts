import { expect, test } from "bun:test";
import type { Index } from "../../../engine/model/ids.ts";
import { DEFAULT_RECEIVERS } from "../../../engine/state/notifications/default-receivers.ts";
import { EditedCluster } from "./edited-cluster.ts";

/** What a schedule gets from its owner, and so can lose without a change of its file. */

const DAILY = { cron: "0 2 * * *" };
const RECEIVER = { to: "command", format: "", secret: "", output: 0 };

test.each([
  [["alice"], "bob", ["unreported load"]],
  [["alice", "bob"], "bob", []],
  [[], "bob", []],
  [["alice"], "alice", []],
])("with default receivers for %j, an apply by %s warns of %j", async (owners, owner, effects) => {
  const nl = new EditedCluster();
  for (const name of owners) {
    const record = { id: `user/${name}`, receivers: [RECEIVER], setIndex: 1 as Index };
    nl.state.table(DEFAULT_RECEIVERS).put(record);
  }
  await nl.put("load", DAILY);

  expect(await nl.put("load", DAILY, owner)).toEqual(effects);
});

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
