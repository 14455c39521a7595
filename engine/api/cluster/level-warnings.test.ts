import { afterEach, expect, test } from "bun:test";
import { JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { OLDEST_LEVEL } from "../../model/feature-level.ts";
import { job } from "../../state/testing/test-cluster.ts";
import { LiveCluster, specOf, value } from "../testing/live-cluster.ts";
import { call, openChannel } from "../testing/raw-calls.ts";

const holdLevel = OLDEST_LEVEL - 1;

let cluster: LiveCluster;
afterEach(() => cluster.stop());

test("a cluster below the oldest level is closed, and its status names what it waits for", async () => {
  cluster = await LiveCluster.start(2, { node: { holdLevel, campaigns: false } });
  const client = await cluster.client();

  const { warnings } = value(await client.getStatus());
  const channel = await openChannel(cluster, "alice");
  const listed = await call(channel, JobsService.listJobs, {});
  channel.close();

  expect(warnings.join()).toMatch(/level 13, .* no jobs .*start a majority of its voters/);
  expect(listed.body).toContain("level 13, and is closed");
});

test("it opens once its nodes have registered, and a lower hold keeps it at the oldest level", async () => {
  cluster = await LiveCluster.start(1, { node: { holdLevel } });
  const client = await cluster.client();

  value(await client.submitJob({ jobId: job(1), spec: specOf("true") }));

  expect(value(await client.getStatus()).featureLevel).toBe(OLDEST_LEVEL);
});
