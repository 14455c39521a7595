import { afterAll, expect, test } from "bun:test";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

/** What `nl up` prints fits 100 columns, and leaves the reasons to `nl doctor`. */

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
    expect((await cluster.nl(["doctor"], { env: NO_DOCKER })).stdout).toContain("no-docker.sock");
  },
);

test("a missing sandbox is a loud warning", async () => {
  const { stderr } = await up("plain", ["--driver", "plain"], MAIL);

  expect(stderr).toContain("! WARNING: no sandbox: jobs run as plain processes, without isolation");
  expect(stderr).not.toContain("✓ jobs run");
});
