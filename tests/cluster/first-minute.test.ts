import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { Terminal } from "./harness/terminal.ts";

/**
 * What `nl up` prints fits 100 columns, and leaves the reasons to `nl doctor`. With one server, no
 * ordinary command mentions consensus.
 */

const lab = new Lab();
afterAll(() => lab.close());

const NO_DOCKER = { DOCKER_HOST: `unix://${lab.path("no-docker.sock")}` };
const MAIL = {
  NL_NOTIFY_SMTP: "smtp://localhost:1",
  NL_NOTIFY_FROM: "nl@example.com",
  NL_NOTIFY_DOMAIN: "example.com",
  NL_NOTIFY_HOST: "localhost",
  NL_KEEP_JOBS: "30d",
  NL_STORE_LIMIT: "1Gi",
};

async function up(name: string, flags: readonly string[], env: Record<string, string>) {
  const cluster = await LocalCluster.allocate(lab, name.padEnd(45, "-"));
  const words = ["--nodes", "1", "--port-base", `${cluster.portBase}`, "--data", cluster.root];
  const { code, stderr } = await cluster.nl(["up", ...words, ...flags], { env });
  expect(code, stderr).toBe(0);
  expect(stderr.split("\n").filter((line) => line.length > 100)).toEqual([]);
  return { cluster, stderr };
}

test.skipIf(isMissing("sandbox"))(
  "without Docker, it names the sandbox and warns of nothing",
  async () => {
    const { cluster, stderr } = await up("sandbox", [], { ...NO_DOCKER, ...MAIL });

    expect(stderr).toContain("✓ jobs run in a sandbox, with this machine's programs");
    expect(stderr).toMatch(/no container images.*nl doctor/);
    expect(stderr).not.toMatch(/^ {2}!|no-docker/m);
    const { stdout } = await cluster.nl(["doctor"], { env: NO_DOCKER });
    expect(stdout).toContain("no-docker.sock");
    expect(stdout).not.toContain("n1: jobs run in");
  },
);

describe("one server", () => {
  const CONSENSUS =
    /\b(?:voters?|terms?|quorum|lead(?:er|ership)|led by|raft|commit|index|in sync|lag|surviv\w+|is lost|may fail)\b/i;
  let cluster: LocalCluster;
  let stderr: string;
  beforeAll(async () => {
    ({ cluster, stderr } = await up("plain", ["--driver", "plain"], MAIL));
  });

  test("a missing sandbox is a loud warning", () => {
    expect(stderr).toContain(
      "! WARNING: no sandbox: jobs run as plain processes, without isolation",
    );
    expect(stderr).not.toContain("✓ jobs run");
  });

  test("a repeated up prints only what changed", async () => {
    const same = await cluster.nl(["up", "--no-at-boot"]);
    const changed = await cluster.nl(["up"], { env: { NL_SLOTS: "3" } });

    expect(same).toMatchObject({ code: 0, stdout: "", stderr: "Cluster is up.\n" });
    expect(changed.stderr).toMatch(/✓ restarted n1 .*\nCluster is up\.\n {2}set .*NL_SLOTS/s);
    expect(changed.stderr).not.toMatch(/data in|rpc|Try|--here/);
  });

  test.skipIf(isMissing("tmux"))("nl top does not mention consensus", async () => {
    const terminal = await Terminal.open(lab, cluster.env, { columns: 200, rows: 40 });
    await terminal.type(cluster.shellCommand("top"));
    await terminal.press("Enter");

    const first = await terminal.untilShows(/live via n1.*n1 .*ready.*\/3/s);
    await terminal.press("7");
    const events = await terminal.untilShows(/TIME \(UTC\)/);
    await terminal.press("q");

    expect(`${first}\n${events}`.split("\n").filter((line) => CONSENSUS.test(line))).toEqual([]);
  });

  test("ordinary commands do not mention consensus", async () => {
    await Bun.write(lab.path("s.yaml"), "schedules: {s: {every: 24h, driver: auto, run: 'true'}}");
    const lines = [
      ...["run -- true", "ps --all", "queue", `apply -f ${lab.path("s.yaml")}`],
      ...["schedule run s --wait", "schedule ls", "schedule get s", "status", "doctor", "node ls"],
      ...[`snapshot save ${lab.path("saved")}`, "down", "up"],
    ];
    const printed = [stderr];

    for (const line of lines) {
      const ran = await cluster.nl(line.split(" "));
      expect(ran.code, ran.stderr).toBe(0);
      printed.push(ran.stdout, ran.stderr);
    }

    const all = printed.flatMap((text) => text.split("\n"));
    expect(all.filter((line) => CONSENSUS.test(line))).toEqual([]);
  });
});
