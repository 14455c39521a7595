import { afterAll, beforeAll, expect, test } from "bun:test";
import { agentPid } from "../../cmd/data-root/node-process.ts";
import { TEST_MILLIS } from "../support/test-settings.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

const lab = new Lab();
const cluster = await LocalCluster.allocate(lab, "dev");

const inJob = (id: string, words: readonly string[]) =>
  cluster.nl(words, { env: { NL_JOB_ID: id }, limitMillis: TEST_MILLIS });

beforeAll(async () => {
  const up = ["up", "--nodes", "1", "--driver", "plain", "--port-base", `${cluster.portBase}`];
  expect(await inJob("creator", up)).toMatchObject({ code: 0 });
});
afterAll(() => lab.close());

test("a job can restart a cluster that it has started", async () => {
  expect(await inJob("creator", ["cluster", "restart", "--yes"])).toMatchObject({ code: 0 });
});

test.each([
  ["a rolling restart", ["cluster", "restart", "--yes"], 1],
  ["a change of ports", ["up", "--port-base", `${cluster.portBase + 1}`], 4],
  ["a change of settings", ["up", "--allow", "host-network"], 4],
])("%s from another job is rejected, and the agent keeps running", async (_, words, exit) => {
  const pid = agentPid(cluster.root, "n1");

  const { code, stderr } = await inJob("other", words);

  expect(stderr).toContain("a job cannot restart");
  expect([code, agentPid(cluster.root, "n1")]).toEqual([exit, pid]);
});
