import { afterAll, beforeAll, expect, test } from "bun:test";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
beforeAll(async () => {
  cluster = await LiveCluster.start(2);
  await cluster.leader();
});
afterAll(() => cluster.stop());

test("a signal reaches a running job through every node, from its own user only", async () => {
  const as = (user: string, addresses = cluster.addresses) =>
    cluster.client({ addresses, role: "submitter", user });
  const [bob, eve] = [await as("bob"), await as("eve")];
  const jobId = newJobId();
  const early = await bob.signalJob(jobId, "HUP");
  value(await bob.submitJob({ jobId, spec: specOf("hold") }));
  while (value(await bob.getJob(jobId)).job?.state !== "running") await Bun.sleep(5);

  const stolen = await eve.signalJob(jobId, "HUP");
  const unknown = await bob.signalJob(jobId, "CHLD");
  for (const address of cluster.addresses) {
    const near = await as("bob", [address]);
    expect(value(await near.signalJob(jobId, "sigusr1"))).toEqual({ jobId, signal: "USR1" });
  }
  const holder = cluster.nodes.find(({ tasks }) => tasks.running.length > 0);
  for (const id of holder?.tasks.running ?? []) holder?.tasks.exit(id, 3);
  const job = value(await bob.waitJob(jobId, AbortSignal.timeout(50_000)));
  const late = await bob.signalJob(jobId, "HUP");

  expect(early).toMatchObject({ ok: false, error: { code: "not_found" } });
  expect(stolen).toMatchObject({ ok: false, error: { code: "forbidden" } });
  expect(unknown).toMatchObject({ ok: false, error: { code: "invalid_argument" } });
  expect(late).toMatchObject({ ok: false, error: { code: "wrong_state" } });
  expect(job).toMatchObject({ state: "failed", exitCode: 3 });
  const chunks = await Array.fromAsync(bob.readOutput({ jobId }, AbortSignal.timeout(50_000)));
  expect(Buffer.concat(chunks.map((chunk) => value(chunk).data)).toString()).toBe("USR1\nUSR1\n");
});
