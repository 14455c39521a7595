import { afterEach, expect, spyOn, test } from "bun:test";
import { JobsService } from "../../proto/gen/nl/v1/jobs.ts";
import { nlError } from "../model/error-code.ts";
import { FakeServers } from "./testing/fake-server.ts";
import { jobId, spec } from "./testing/submission.ts";
import { FULL_MILLIS_MAX } from "./unary-calls.ts";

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

test.each([
  { rejections: 10, code: undefined },
  { rejections: Number.POSITIVE_INFINITY, code: "overloaded" },
])("repeats a call while other requests take the server's memory: %o", async (row) => {
  let [nowMillis, left] = [0, row.rejections];
  const busy = await servers.start({
    unary: () => {
      nowMillis += FULL_MILLIS_MAX / 4;
      if (left-- > 0) return { ...nlError("overloaded", "busy", "", 1), isBrief: true };
      return { value: { jobId, index: 1, existed: false } };
    },
  });
  const client = await servers.client([busy.address], 60_000);
  using _clock = spyOn(performance, "now").mockImplementation(() => nowMillis);

  const answer = await client.submitJob({ jobId, spec });

  expect(answer.ok ? undefined : answer.error.code).toBe(row.code);
});
