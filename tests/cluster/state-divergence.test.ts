import { afterAll, beforeAll, expect, test } from "bun:test";
import { join } from "node:path";
import { selfCommand } from "../../cmd/cli/process/self-command.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { newJob } from "./harness/jobs.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";

/** Nodes that applied the same entries have the same state; one that differs stops. */

const PRELOAD = join(import.meta.dir, "harness", "forget-a-record.ts");
/** The states are compared at every 256th entry. */
const WRITES = 300;

const lab = new Lab();
let cluster: LocalCluster;
let client: GrpcClient;

beforeAll(async () => {
  cluster = await LocalCluster.allocate(lab, "dev");
  await cluster.found();
  for (const id of ["n1", "n2"]) cluster.serve(id);
  await cluster.leader();
  client = cluster.client();
});

afterAll(() => lab.close());

test("a node whose state diverges stops and reports it; the others continue (P37)", async () => {
  const [bun = "", ...words] = selfCommand("agent", "--dir", join(cluster.root, "n3"));
  const agent = Bun.spawn([bun, "--preload", PRELOAD, ...words, "--roles", "server"], {
    env: lab.env,
    stdin: "ignore",
    stdout: "pipe",
    stderr: "pipe",
  });
  for (let left = WRITES; left > 0; left--) {
    expect((await client.submitJob(newJob({ run: "true" }))).ok).toBe(true);
  }

  expect(await agent.exited).toBe(1);

  expect(await agent.stderr.text()).toContain("error: stopping: the state of this node differs");
  expect((await client.submitJob(newJob({ run: "true" }))).ok).toBe(true);
  expect([cluster.isUp("n1"), cluster.isUp("n2")]).toEqual([true, true]);
});
