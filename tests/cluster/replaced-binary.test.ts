import { afterAll, beforeAll, expect, test } from "bun:test";
import { appendFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { isAlive } from "./harness/processes.ts";
import { installBinary } from "./harness/program.ts";
import { until } from "./harness/until.ts";

/** A running cluster whose binary is replaced. Each test continues from the one before. */

const lab = new Lab();
const binary = lab.path("bin/nl");
let cluster: LocalCluster;

beforeAll(async () => {
  await installBinary(binary);
  writeFileSync(lab.path("data.csv"), "a,b\n1,2\n");
  cluster = await LocalCluster.allocate(lab, "dev", [binary]);
  expect(await cluster.up("--nodes", runsTier("release") ? "3" : "1")).toMatchObject({ code: 0 });
});
afterAll(() => lab.close());

/** Installs another build, as a package manager does. */
async function replaceBinary(): Promise<void> {
  await installBinary(`${binary}.new`);
  appendFileSync(`${binary}.new`, "\0");
  renameSync(`${binary}.new`, binary);
}

const TEMPLATE = ["run", "--require", "node=n1", "--type", "data_analysis", "--payload"];

/** Prints the pids of a job's ancestors, one of which is its task host. */
const ANCESTORS = [
  ...["sh", "-c"],
  `p=$$; while [ $p -gt 1 ]; do p=$(awk '/^PPid/ {print $2}' /proc/$p/status); echo $p; done`,
];

test("templates run and task hosts start after the binary was replaced or deleted", async () => {
  const other = await LocalCluster.allocate(lab, "dev");
  const runTemplate = () => other.nl([...TEMPLATE, lab.path("data.csv")]);

  await replaceBinary();
  expect(await runTemplate()).toMatchObject({ code: 0 });

  rmSync(binary);
  const host = cluster.taskHostPid("n1");
  process.kill(host, "SIGTERM");
  await until("the host has exited", () => !isAlive(host));
  expect(await runTemplate()).toMatchObject({ code: 0 });
});

test("nl up reports a newer binary, and --upgrade installs it while a job keeps running", async () => {
  await replaceBinary();
  const [starts, finish] = [lab.path("starts"), lab.path("finish")];
  const script = `echo $NL_ATTEMPT >>${starts}; until [ -e ${finish} ]; do sleep 0.1; done; cat ${starts}`;
  const job = cluster.nl(["run", "--here", "--require", "node=n1", "--", "sh", "-c", script]);
  await until("the job runs", () => Bun.file(starts).exists());
  const agents = cluster.nodeIds.map((id) => cluster.agentPid(id));
  const host = cluster.taskHostPid("n1");

  const reported = await cluster.up();
  const upgraded = await cluster.up("--upgrade");
  const again = await cluster.up("--upgrade");
  const parents = await cluster.nl(["run", "--here", "--require", "node=n1", "--", ...ANCESTORS]);
  writeFileSync(finish, "");

  expect(reported.stderr).toMatch(/this nl is newer than the nl that runs on n1.* up --upgrade/);
  expect(upgraded).toMatchObject({ code: 0, stderr: expect.stringContaining("✓ upgraded n") });
  expect(agents.filter(isAlive)).toEqual([]);
  expect(again.stderr).toContain("nothing to upgrade");
  expect(parents.code).toBe(0);
  expect(parents.stdout.split("\n")).not.toContain(`${host}`);
  expect(await job).toMatchObject({ code: 0, stdout: "1\n" });
  await until("the old task host has exited", () => !isAlive(host));
});

test("--upgrade works on a node that has no driver, and leaves no token", async () => {
  const idle = await LocalCluster.allocate(lab, "idle", [binary]);
  const env = { DOCKER_HOST: `unix://${lab.path("no-docker")}` };
  await idle.nl(["up", `--port-base=${idle.portBase}`, "--nodes=1", "--driver=docker"], { env });
  await replaceBinary();

  const { code, stderr } = await idle.nl(["up", "--upgrade"], { env });

  expect(stderr).toContain("n1 ran no job: it still has no driver");
  expect(code).toBe(0);
  expect(await idle.nl(["token", "ls", "-o", "name"])).toMatchObject({ code: 0, stdout: "" });
});
