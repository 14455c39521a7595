import { expect, test } from "bun:test";
import { GetJobResponse } from "../../../proto/gen/nl/v1/jobs.ts";
import { FakeServers } from "../testing/fake-server.ts";

const id = "0123456789ab";

test("a server of 1.6.0 selects by id, and a name gets an error that says so", async () => {
  const servers = new FakeServers();
  const unary = () => ({ value: GetJobResponse.fromPartial({ job: { id } }) });
  const old = await servers.client([(await servers.start({ featureLevel: 14, unary })).address]);

  const selected = await old.selectJobs({ words: [id.slice(0, 6), "nightly"] });
  await servers.stop();

  const targets = selected.ok ? selected.value.targets : [];
  expect(targets[0]).toMatchObject({ kind: "job", id });
  expect(targets[1]?.failure?.message).toContain("older nl, which cannot look up the name nightly");
});
