import { describe, expect, test } from "bun:test";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { LAST_RELEASE, oldBuild, RELEASE_1_5 } from "./harness/old-build.ts";
import { testUpgradeFrom } from "./harness/releases/upgrade-tests.ts";

const ROUND_TRIP_MILLIS = 180_000;

describe("a cluster of the newest release", () => testUpgradeFrom(LAST_RELEASE));

test(
  "nl up --upgrade keeps the way back with a hold, and announces its end without one",
  async () => {
    const lab = new Lab();
    await using _ = { [Symbol.asyncDispose]: async () => lab.close() };
    const old = await LocalCluster.allocate(lab, "dev", await oldBuild(lab, RELEASE_1_5));
    const now = await LocalCluster.allocate(lab, "dev");
    const upgrade = (hold: string) => now.nl(["up", "--upgrade"], { env: { NL_HOLD_LEVEL: hold } });
    await old.up("--nodes", "1", "--driver", "plain");

    const moved = await now.nl(["up", "--port-base", `${now.portBase}`]);
    const held = await upgrade(`${RELEASE_1_5.featureLevel}`);
    const back = await old.nl(["up", "--upgrade"]);
    const planned = await now.nl(["cluster", "upgrade", "--dry-run"]);
    const final = await upgrade("");

    // A new address restarts the agents, which would upgrade them.
    expect(moved).toMatchObject({ code: 4, stderr: expect.stringContaining("another build") });
    expect([held.code, back.code, final.code], back.stderr).toEqual([0, 0, 0]);
    expect(held.stderr).not.toContain("feature level");
    expect(planned).toMatchObject({ code: 0, stderr: expect.not.stringContaining("NL_HOLD") });
    expect(final.stderr).toMatch(/feature level rises from.*no\s+way\s+back.*NL_HOLD_LEVEL=/s);
  },
  ROUND_TRIP_MILLIS,
);
