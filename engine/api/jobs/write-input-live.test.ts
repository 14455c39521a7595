import { afterAll, beforeAll, expect, test } from "bun:test";
import type { GrpcClient } from "../../client/grpc-client.ts";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

let cluster: LiveCluster;
beforeAll(async () => {
  cluster = await LiveCluster.start(2);
  await cluster.leader();
});
afterAll(() => cluster.stop());

type Chunk = Parameters<GrpcClient["writeInput"]>[0];

const soon = (): AbortSignal => AbortSignal.timeout(50_000);

test("a job's input reaches it through every node, from its own user only", async () => {
  const addresses = cluster.nodes.map(({ address }) => address);
  const as = (user: string, address = ""): Promise<GrpcClient> =>
    cluster.client({ addresses: address === "" ? addresses : [address], role: "submitter", user });
  const [bob, eve] = [await as("bob"), await as("eve")];
  const jobId = newJobId();
  value(await bob.submitJob({ jobId, spec: { ...specOf("cat"), interactive: true } }));
  const chunk = (text: string, offset: number, end = false): Chunk => ({
    jobId,
    offset,
    data: Buffer.from(text),
    end,
  });

  const stolen = await eve.writeInput(chunk("mine", 0), soon());
  let offset = 0;
  for (const address of addresses) {
    const near = await as("bob", address);
    const taken = value(await near.writeInput(chunk(`by ${address} `, offset), soon()));
    expect(taken).toEqual({ offset: offset + address.length + 4, closed: false });
    offset = taken.offset;
  }
  await bob.writeInput(chunk("", offset, true), soon());
  const job = value(await bob.waitJob(jobId, soon()));
  const late = value(await bob.writeInput(chunk("late", offset), soon()));

  expect(stolen).toMatchObject({ ok: false, error: { code: "forbidden" } });
  expect(job).toMatchObject({ state: "completed", spec: { interactive: true, once: true } });
  expect(late).toEqual({ offset, closed: true });
  const chunks = await Array.fromAsync(bob.readOutput({ jobId }, soon()));
  const text = Buffer.concat(chunks.map((chunk) => value(chunk).data)).toString();
  expect(text).toBe(addresses.map((address) => `by ${address} `).join(""));
});
