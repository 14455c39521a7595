import { afterEach, expect, test } from "bun:test";
import { JobsService } from "../../proto/gen/nl/v1/jobs.ts";
import { nlError } from "../model/error-code.ts";
import { FakeServers } from "./testing/fake-server.ts";
import { jobId } from "./testing/submission.ts";

const servers = new FakeServers();
afterEach(() => servers.stop());

test.each([
  { rpc: JobsService.removeJob, tries: 2, ok: true },
  { rpc: JobsService.cancelJob, tries: 1, ok: false },
])("client.call retries $rpc.path as it is declared", async ({ rpc, tries, ok }) => {
  const seen: unknown[] = [];
  const server = await servers.start({
    unary: (request) =>
      seen.push(request) === 1 ? nlError("indefinite", "lost") : { value: { jobId, index: 7 } },
  });
  const client = await servers.client([server.address], 60_000);

  const result = await client.call<{ jobId: string }, unknown>(rpc, { jobId });

  expect(result.ok).toBe(ok);
  expect(seen).toEqual(Array(tries).fill({ jobId }));
});
