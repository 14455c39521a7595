import { describe, expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { OLDEST_LEVEL } from "../../engine/model/feature-level.ts";
import { TEST_MILLIS } from "../support/test-settings.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { buildRelease, RELEASE_1_5, RELEASE_1_6, RELEASES } from "./harness/old-build.ts";
import { OldCluster } from "./harness/releases/old-cluster.ts";
import { createHistory, readStored } from "./harness/releases/old-history.ts";
import { OldPersonalWorker } from "./harness/releases/old-personal-worker.ts";
import { output } from "./harness/releases/old-pipelines.ts";
import { upgradeUnderLoad } from "./harness/releases/rolling-upgrade.ts";
import { openAfterCrash } from "./harness/releases/stopped-upgrade.ts";
import { until } from "./harness/until.ts";

/** A history, a start and two restores. Each wait has a shorter deadline of its own. */
const UPGRADE_MILLIS = 3 * TEST_MILLIS;

describe.each([...RELEASES])("a cluster at feature level $featureLevel", (release) => {
  test(
    "opens whole after a crash of its servers, and so do its backups",
    async () => {
      await using cluster = await OldCluster.start(release);
      await openAfterCrash(cluster);
    },
    UPGRADE_MILLIS,
  );
});

test(
  "a cluster of 1.6.0 upgrades node by node under load",
  async () => {
    await using cluster = await OldCluster.start(RELEASE_1_6);
    await upgradeUnderLoad(cluster);
  },
  UPGRADE_MILLIS,
);

describe.each([RELEASES[0], RELEASE_1_5])("a stopped cluster at level $featureLevel", (release) => {
  test("opens with a server that is gone for good, which can then leave", async () => {
    await using cluster = await OldCluster.start(release);
    const { now } = cluster;
    const before = await createHistory(cluster, []);
    await cluster.stopWorker();
    await output(now, ["down"]);
    rmSync(join(now.root, "n3"), { recursive: true });

    cluster.startWorker();
    await cluster.startAll();

    expect(await readStored(cluster, before.ids)).toEqual(before.stored);
    expect(await output(now, ["run", "--driver", "plain", "--", "echo", "open"])).toBe("open\n");
    await output(now, ["cluster", "leave", "n3", "--yes"]);
    await cluster.untilRaised();
  });
});

test("a stored hold below level 14 does not keep a stopped cluster closed", async () => {
  const hold = { NL_HOLD_LEVEL: `${RELEASE_1_5.featureLevel}` };
  await using cluster = await OldCluster.start(RELEASE_1_5, hold);
  await cluster.stopWorker();
  await output(cluster.now, ["down"]);

  cluster.startWorker();
  await cluster.startAll();

  expect(await output(cluster.now, ["run", "--", "echo", "open"])).toBe("open\n");
  expect(await cluster.status("n1")).toMatchObject({ featureLevel: OLDEST_LEVEL });
});

test("no single node of a running cluster from before 1.6.0 starts with this version", async () => {
  await using cluster = await OldCluster.start(RELEASE_1_5);
  const { now } = cluster;
  await now.kill("n3");

  const outcomes = [await now.nl(["up"]), await now.nl(["node", "start", "n3"])];

  for (const outcome of outcomes) {
    expect(outcome).toMatchObject({ code: 1, stderr: expect.stringContaining("stop every node") });
  }
  expect(now.isUp("n3")).toBe(false);
});

test("an upgrade of 1.6.0 names the personal workers and task hosts of 1.5.0", async () => {
  await using cluster = await OldCluster.start(RELEASE_1_5);
  const { now, lab, witness } = cluster;
  await OldPersonalWorker.create(cluster);
  const id = await cluster.submit(witness.script("sleep 600"), cluster.onNode("n1"));
  await until("the job runs", () => witness.starts(id) === 1);
  const binary = await buildRelease(RELEASE_1_6, lab.path("last-nl"));
  await cluster.stopWorker();
  await output(cluster.old, ["cluster", "leave", "w1", "--yes"]);
  await output(await LocalCluster.allocate(lab, "dev", [binary]), ["up", "--upgrade"]);
  await until("the level rises", async () => {
    return (await cluster.status("n1"))?.featureLevel === OLDEST_LEVEL;
  });
  const pid = now.agentPid("n1");

  const outcomes = [await now.nl(["up", "--upgrade"]), await now.nl(["cluster", "upgrade"])];
  const forced = await now.nl(["up", "--upgrade", "--force"]);

  for (const { code, stderr } of outcomes) {
    expect(stderr).toMatch(/personal\s+worker\s+\S+\s+\(pia\)\s+runs\s+nl\s+1\.5\.0/);
    expect(stderr).toMatch(/n1\s+cannot\s+be\s+upgraded.*tasks-12/s);
    expect(code).toBe(1);
  }
  expect(forced).toMatchObject({ code: 1, stderr: expect.stringContaining("jobs still run") });
  expect(now.agentPid("n1")).toBe(pid);
  expect(await cluster.client.getJob(id)).toMatchObject({ value: { job: { state: "running" } } });
});
