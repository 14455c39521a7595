import { afterAll, beforeAll, expect, test } from "bun:test";
import { LiveCluster, newJobId, specOf, value } from "../testing/live-cluster.ts";

/** A scrape of a whole node, as Prometheus does it. */

let cluster: LiveCluster;

beforeAll(async () => {
  cluster = await LiveCluster.start(1);
  await cluster.leader();
});
afterAll(() => cluster.stop());

test("a submitted job updates the metrics, which contain no user-supplied text", async () => {
  const client = await cluster.client();
  const { webAddress } = value(await client.getStatus());
  const spec = { ...specOf("echo", "do not tell"), name: "private-name", env: { KEY: "hidden" } };
  value(await client.submitJob({ jobId: newJobId(), spec }));

  const scraped = await fetch(`${webAddress}/metrics`);
  const text = await scraped.text();

  expect(scraped.headers.get("content-type")).toStartWith("text/plain; version=0.0.4");
  expect(text).toContain("nl_jobs_submitted_total 1\n");
  expect(text).toContain('nl_rpc_requests_total{method="Jobs/SubmitJob",code="ok"} 1\n');
  expect(text).toContain("nl_raft_is_leader 1\n");
  for (const secret of ["do not tell", "private-name", "hidden"])
    expect(text).not.toContain(secret);
});

test("metrics require an unrevoked token from another machine", async () => {
  const client = await cluster.client();
  const [node] = value(await client.listNodes()).nodes;
  const { token, tokenId } = value(
    await client.createToken({ user: "", role: "viewer", lifetimeMillis: 0 }),
  );
  const scrape = async (headers: Readonly<Record<string, string>>): Promise<number> => {
    const tls = { ca: cluster.authority.certificatePem, checkServerIdentity: () => undefined };
    const { status } = await fetch(`https://${node?.httpAddress}/metrics`, { headers, tls });
    return status;
  };
  const authHeaders = { authorization: `Bearer ${token}` };

  const before = [await scrape({}), await scrape(authHeaders)];
  value(await client.revokeCredential(`token/${tokenId}`));

  expect([...before, await scrape(authHeaders)]).toEqual([401, 200, 401]);
});
