import { expect, test } from "bun:test";
import { FEATURE_LEVEL, OLDEST_LEVEL } from "../model/feature-level.ts";
import { following, type Index } from "../model/ids.ts";
import { awaitedWork } from "../schedules/state/legacy/awaited-work.ts";
import { SCHEDULE } from "../schedules/state/schedule.ts";
import type { CommandBody } from "../state/command.ts";
import { encodeCommand } from "../state/command-codec.ts";
import { createState } from "../state/create-state.ts";
import { OlderState } from "../state/frozen/older-levels.ts";
import { encodeSpec } from "../state/jobs/spec-codec.ts";
import { job, nodeInfo, START, specWith, TestCluster } from "../state/testing/test-cluster.ts";
import { minute, putNightly, TestSchedule } from "../state/testing/test-schedule.ts";
import type { Leadership } from "./leadership.ts";
import { RaiseLevel } from "./raise-level.ts";

/** A run that is pending since level 3, whose job has no link to its schedule. */
function raisedWithOldRun(): TestCluster {
  const [level, members] = [3, [nodeInfo(1)]];
  const older = new OlderState(
    createState({ clusterId: "c1", clusterName: "test", at: START, members, featureLevel: level }),
  );
  const run = (body: CommandBody): void => {
    const data = encodeCommand({ level, at: START, principal: "user/alice", body });
    older.apply({ index: following(older.members().appliedIndex), kind: "normal", data });
  };
  run(putNightly());
  run({
    kind: "fire-schedule",
    name: "nightly",
    revision: older.whole().records(SCHEDULE).get("nightly")?.revision ?? (0 as Index),
    cause: "due",
    instant: minute(1),
    nextAt: minute(2),
    missedAt: null,
    jobIds: [job(1)],
    flowId: job(1),
    mayChangeAny: false,
  });
  run({ kind: "force-feature-level", featureLevel: OLDEST_LEVEL, trustedSince: 0 });
  return new TestCluster({ state: older.whole() });
}

/** Upgrades the node, and lets a new leader consider the level once. Returns its warnings. */
function lead(cluster: TestCluster): readonly string[] {
  cluster.run({ kind: "register-node", node: nodeInfo(1, { featureLevel: FEATURE_LEVEL }) });
  const warnings: string[] = [];
  const log = (level: string, message: string) => level === "warn" && warnings.push(message);
  const replica = { view: cluster.state, clockTime: () => cluster.now };
  new RaiseLevel({
    options: { replica, logger: { log }, settings: {} },
    propose: (body: CommandBody) => cluster.run(body),
    after: () => {},
  } as unknown as Leadership);
  return warnings;
}

test("the level waits for the import of runs, and names the job that the import waits for", () => {
  const cluster = raisedWithOldRun();

  const warnings = lead(cluster);
  const heldAt = cluster.state.featureLevel;
  cluster.cancel(1);
  const whileImporting = awaitedWork(cluster.state);
  cluster.run({ kind: "maintain-runs" });
  lead(cluster);

  expect(warnings).toEqual([expect.stringContaining(`nl cancel ${job(1)}`)]);
  expect(whileImporting).toBe("the upgrade is recording the earlier runs of schedule nightly");
  expect([heldAt, cluster.state.featureLevel]).toEqual([OLDEST_LEVEL, FEATURE_LEVEL]);
});

test.each([
  ["a changed rerun", { env: { TARGET: "scratch" } }, OLDEST_LEVEL],
  ["no plain rerun", {}, FEATURE_LEVEL],
])("the level waits for %s", (_, change, level) => {
  const cluster = new TestSchedule({}, OLDEST_LEVEL);
  cluster.fire(1);
  cluster.exit(1, 1);
  const rerun = { jobId: job(2), spec: encodeSpec(specWith(change)), rerunOf: job(1) };
  cluster.run({ kind: "submit-jobs", jobs: [rerun] });

  lead(cluster);
  const meanwhile = cluster.state.featureLevel;
  cluster.cancel(2);
  lead(cluster);

  expect([meanwhile, cluster.state.featureLevel]).toEqual([level, FEATURE_LEVEL]);
});
