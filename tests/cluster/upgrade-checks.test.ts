import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { scriptedHost } from "./every-command/scripted-host.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { oldBuild, RELEASE_1_1, RELEASE_1_6, type Release } from "./harness/old-build.ts";
import { isAlive } from "./harness/processes.ts";
import { FormerWork } from "./harness/releases/former-work.ts";
import { output } from "./harness/releases/old-pipelines.ts";
import { until } from "./harness/until.ts";

/** What the commands check before they replace the binary. Each cluster has one node. */

type Pair = Awaited<ReturnType<typeof startRelease>>;

describe("a running cluster from before 1.6.0", () => {
  let pair: Pair;
  beforeAll(async () => {
    pair = await startRelease(RELEASE_1_1);
  });
  afterAll(() => pair?.lab.close());

  test.each(["up --upgrade --force", "cluster upgrade --force", "cluster add box"])(
    "nl %s changes nothing, and prints the steps",
    async (line) => {
      const { now, withSsh } = pair;
      const before = readSetup(now);
      const env = { ...withSsh, NL_HOLD_LEVEL: "8" };

      const { code, stderr } = await now.nl(line.split(" "), { env });

      expect(stderr).toMatch(/feature level 8.*stop every node.*start all with this binary/s);
      expect(code).toBe(1);
      expect(readSetup(now)).toEqual(before);
    },
  );

  test("nl up recommends those steps, and no rolling upgrade", async () => {
    const { stdout, stderr } = await pair.now.nl(["up"]);

    expect(stdout + stderr).toContain("stop every node");
    expect(stdout + stderr).not.toContain("--upgrade");
  });

  test("an agent starts only when the jobs of the old task host have ended", async () => {
    const { old, now, lab } = pair;
    const script = "touch $0/began; until [ -e $0/end ]; do sleep 0.1; done; echo done";
    const id = (await output(old, ["submit", "--", "sh", "-c", script, lab.directory])).trim();
    await until("the job runs", () => existsSync(lab.path("began")));
    const host = old.taskHostPid("n1");
    await old.kill("n1");

    const early = await now.nl(["up"]);
    writeFileSync(lab.path("end"), "");
    await until("the agent starts", async () => (await now.nl(["up"])).code === 0);

    expect(early.stderr).toMatch(/jobs\s+still\s+run\s+in\s+\S+tasks-7.*older\s+than\s+1\.6\.0/s);
    expect(early.code).toBe(1);
    expect(isAlive(host)).toBe(false);
    await output(now, ["wait", id]);
    expect(await output(now, ["logs", id])).toBe("done\n");
  });
});

describe("a cluster of 1.6.0 with a removed feature", () => {
  const HELD = { NL_HOLD_LEVEL: `${RELEASE_1_6.featureLevel}` };
  const SCHEDULE_LINE = /schedule\s+load:\s+load\s+will\s+fail:\s+artifacts.*NL_OUTPUTS/s;
  let pair: Pair;
  let pendingId: string;
  let formerWork: FormerWork;
  let stored: Awaited<ReturnType<typeof readLoad>>;

  beforeAll(async () => {
    pair = await startRelease(RELEASE_1_6);
    const { old, lab } = pair;
    const run = "echo rows >day.csv; echo $((NL_PREVIOUS_RESULT + 1))";
    const common = { cron: "@yearly", here: ".", run, result: { from: "stdout" }, carry: true };
    const schedules = { load: { ...common, artifacts: ["*.csv"] }, fine: common };
    writeFileSync(lab.path("load.json"), JSON.stringify({ schedules }));
    await output(old, ["apply", "--yes", "-f", "load.json"]);
    await output(old, ["schedule", "run", "load", "--wait"]);
    const flags = ["--here", "--artifact", "*.csv", "--require", "node=none"];
    pendingId = (await output(old, ["submit", ...flags, "--", "true"])).trim();
    stored = await readLoad(old);
    formerWork = await FormerWork.create(old, lab);
    expect(stored).toMatchObject({ cursor: "1", runs: [{ state: "completed" }], file: "rows\n" });
  });
  afterAll(() => pair?.lab.close());

  test.each(["up --upgrade", "cluster upgrade", "cluster upgrade --dry-run", "cluster add box"])(
    "nl %s names the schedule and the job, and changes nothing",
    async (line) => {
      const before = readSetup(pair.now);

      const { code, stderr } = await pair.now.nl(line.split(" "), {
        env: { ...pair.withSsh, ...HELD },
      });

      expect(stderr).toMatch(SCHEDULE_LINE);
      expect(stderr).toContain(`job ${pendingId} is pending`);
      expect(stderr).toMatch(/the 2 problems above.*--force/s);
      expect(code).toBe(1);
      expect(readSetup(pair.now)).toEqual(before);
    },
  );

  test("with --force and a hold, the schedule is kept, and the cluster can roll back", async () => {
    const { old, now } = pair;
    const pid = now.agentPid("n1");

    const forced = await now.nl(["up", "--upgrade", "--force"], { env: HELD });

    expect(forced).toMatchObject({ code: 0, stderr: expect.stringMatching(SCHEDULE_LINE) });
    expect(forced.stderr).not.toContain("feature level");
    expect(isAlive(pid)).toBe(false);
    expect(await readLoad(now)).toEqual(stored);
    expect(await output(now, ["schedule", "export", "load"])).toContain("*.csv");
    const id = (await output(now, ["submit", "--", "echo", "under the new nl"])).trim();
    await output(now, ["wait", id]);

    await output(old, ["up", "--upgrade"]);

    expect(await readLoad(old)).toEqual(stored);
    expect(await output(old, ["logs", id])).toBe("under the new nl\n");
  });

  test("a start of the stopped cluster names the schedule", async () => {
    const { old, now } = pair;
    await output(old, ["down"]);

    const { code, stderr } = await now.nl(["up"]);

    expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringMatching(SCHEDULE_LINE) });
    expect(await readLoad(now)).toEqual(stored);
  });

  test("without the schedule and the job, it upgrades, and announces the end of the way back", async () => {
    const { old, now } = pair;
    await output(now, ["schedule", "rm", "load", "--yes"]);
    await output(now, ["cancel", pendingId]);
    await output(now, ["down"]);
    await output(old, ["up"]);

    const moved = await now.nl(["up", "--port-base", `${now.portBase}`]);
    const planned = await now.nl(["cluster", "upgrade", "--dry-run"]);
    const final = await now.nl(["up", "--upgrade"], {
      env: { NL_HOLD_LEVEL: "", NL_SENDMAIL: formerWork.sendmail },
    });

    // A new address restarts the agents, which would upgrade them.
    expect(moved).toMatchObject({ code: 4, stderr: expect.stringContaining("another build") });
    expect(planned).toMatchObject({ code: 0, stderr: expect.not.stringContaining("NL_HOLD") });
    expect(final.stderr).toMatch(/feature level rises from.*no\s+way\s+back.*NL_HOLD_LEVEL=/s);
    expect(final.code).toBe(0);
    formerWork.expectNamedIn(planned.stderr);
  });

  test("no new rule stops a stored schedule, or its repair", () =>
    formerWork.expectToContinue(pair.now));

  test("a backup of 1.6.0 is restored with the same schedules", () => formerWork.expectRestored());
});

/** The same cluster, with the program of the release and with that of this version. */
async function startRelease(release: Release) {
  const lab = new Lab();
  const old = await LocalCluster.allocate(lab, "dev", await oldBuild(lab, release));
  const now = await LocalCluster.allocate(lab, "dev");
  expect(await old.up("--nodes", "1", "--driver", "plain")).toMatchObject({ code: 0 });
  // Every destination of ssh is then a host with that node, and with another binary.
  const host = { binary: "false", directory: join(old.root, "n1"), listen: "", driver: "plain" };
  mkdirSync(lab.path("bin"));
  writeFileSync(lab.path("bin", "ssh"), scriptedHost(host), { mode: 0o755 });
  return { lab, old, now, withSsh: { PATH: `${lab.path("bin")}:${lab.env["PATH"]}` } };
}

const readSetup = (cluster: LocalCluster) => ({
  pid: cluster.agentPid("n1"),
  file: readFileSync(cluster.clusterFile, "utf8"),
});

async function readLoad(cluster: LocalCluster) {
  const { carried, history = [] } =
    value(await cluster.client().getSchedule("load")).schedule ?? {};
  cluster.closeClients();
  return {
    cursor: carried?.value,
    runs: history.map(({ instant, state }) => ({ instant, state })),
    file: await output(cluster, ["cp", "load:day.csv", "-"]),
  };
}
