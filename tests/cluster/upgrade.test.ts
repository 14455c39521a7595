import { expect, test } from "bun:test";
import { TEST_MILLIS } from "../support/test-settings.ts";
import { LAST_RELEASE } from "./harness/old-build.ts";
import { OldCluster } from "./harness/releases/old-cluster.ts";
import { output } from "./harness/releases/old-pipelines.ts";
import { upgradeUnderLoad } from "./harness/releases/rolling-upgrade.ts";

/** A history and four restarts. Each wait has a shorter deadline of its own. */
const UPGRADE_MILLIS = 3 * TEST_MILLIS;
const PLAIN = ["--driver", "plain"];

test(
  "the previous release upgrades node by node under load, and its CLI drives the new cluster",
  async () => {
    await using cluster = await OldCluster.start(LAST_RELEASE);
    const { old } = cluster;

    await upgradeUnderLoad(cluster);

    const ran = await old.nl(["run", ...PLAIN, "--", "sh", "-c", "echo hi; exit 3"]);
    const id = (await output(old, ["submit", ...PLAIN, "--", "sleep", "600"])).trim();
    expect(ran).toMatchObject({ code: 3, stdout: "hi\n" });
    expect(await output(old, ["ps"])).toContain(id);
    await output(old, ["cancel", id]);
    expect(await cluster.wait(id)).toMatchObject({ state: "cancelled" });
    await output(old, ["undrain", "n3"]);
    expect(await output(old, ["node", "ls"])).toMatch(/^n3 .* ready/m);
  },
  UPGRADE_MILLIS,
);
