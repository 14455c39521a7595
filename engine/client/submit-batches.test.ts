import { afterEach, describe, expect, test } from "bun:test";
import { nlError } from "../model/error-code.ts";
import type { JobId } from "../model/ids.ts";
import { FakeServers } from "./testing/fake-server.ts";
import { jobId, spec } from "./testing/submission.ts";

const servers = new FakeServers();
afterEach(() => servers.stop());

describe("a batch", () => {
  test("reports a job as indefinite if any of its tries was", async () => {
    let round = 0;
    const node = await servers.start({
      unary: () => {
        round += 1;
        const failure = nlError(round === 1 ? "indefinite" : "overloaded", "not now");
        return { value: { outcomes: [{ jobId, index: 0, existed: false, failure }] } };
      },
    });
    const client = await servers.client([node.address]);

    const answer = await client.submitJobs([{ jobId, spec }]);

    expect(answer).toMatchObject({ ok: true, value: [{ failure: { code: "indefinite" } }] });
  });

  test("reports a job as indefinite if the whole first call was", async () => {
    let tries = 0;
    const node = await servers.start({
      unary: () => {
        tries += 1;
        if (tries === 1) return nlError("indefinite", "the leader died");
        const failure = nlError("low_disk", "nothing was done");
        return { value: { outcomes: [{ jobId, index: 0, existed: false, failure }] } };
      },
    });
    const client = await servers.client([node.address]);

    const answer = await client.submitJobs([{ jobId, spec }]);

    expect(answer).toMatchObject({ ok: true, value: [{ failure: { code: "indefinite" } }] });
  });

  test("keeps the outcomes of earlier calls when a later one fails", async () => {
    let round = 0;
    const failure = nlError("no_leader", "not now");
    const other = "bbbbbbbbbbbb" as JobId;
    const node = await servers.start({
      unary: () => {
        round += 1;
        if (round > 1) return nlError("forbidden", "not for you");
        const done = { jobId, index: 7, existed: false };
        return { value: { outcomes: [done, { ...done, jobId: other, failure }] } };
      },
    });
    const client = await servers.client([node.address]);

    const answer = await client.submitJobs([jobId, other].map((id) => ({ jobId: id, spec })));

    expect(answer).toMatchObject({
      ok: true,
      value: [{ index: 7 }, { jobId: other, failure: { code: "forbidden" } }],
    });
  });
});
