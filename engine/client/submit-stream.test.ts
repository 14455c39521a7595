import { afterEach, describe, expect, test } from "bun:test";
import type { SubmitStreamRequest } from "../../proto/gen/nl/v1/jobs.ts";
import { nlError } from "../model/error-code.ts";
import { FakeServers } from "./testing/fake-server.ts";
import { jobId, spec } from "./testing/submission.ts";

const servers = new FakeServers();
afterEach(() => servers.stop());

describe("a submit stream", () => {
  test("resends unacknowledged submissions to another node when it breaks", async () => {
    const seen: string[] = [];
    const breaking = await servers.start({
      submitStream: (call) => {
        call.on("data", ({ jobs }: SubmitStreamRequest) => {
          for (const job of jobs) seen.push(`first ${job.jobId}`);
          setTimeout(() => void breaking.kill(), 20);
        });
      },
    });
    const other = await servers.start({
      submitStream: (call) => {
        call.on("data", ({ sequence, jobs }: SubmitStreamRequest) => {
          for (const job of jobs) seen.push(`other ${job.jobId}`);
          const outcomes = jobs.map((job) => ({
            jobId: job.jobId,
            index: 3,
            existed: true,
            failure: undefined,
          }));
          call.write({ sequence, outcomes, more: [] });
        });
      },
    });
    const client = await servers.client([breaking.address, other.address]);
    const stream = client.submitStream();

    const answer = await stream.submit({ jobId, spec });
    stream.close();

    expect(answer).toMatchObject({ ok: true, value: { existed: true } });
    expect(seen).toEqual([`first ${jobId}`, `other ${jobId}`]);
  });

  test("reports a submission that was in flight as indefinite", async () => {
    const arrived = Promise.withResolvers<void>();
    const node = await servers.start({
      submitStream: (call) => call.on("data", () => arrived.resolve()),
    });
    const client = await servers.client([node.address]);
    const stream = client.submitStream();

    const open = stream.submit({ jobId, spec });
    await arrived.promise;
    stream.close();

    expect(await open).toMatchObject({ ok: false, error: { code: "indefinite" } });
  });

  test("retries after a low-disk error, because the leader then steps down", async () => {
    let tries = 0;
    const node = await servers.start({
      submitStream: (call) => {
        call.on("data", ({ sequence, jobs }: SubmitStreamRequest) => {
          tries += 1;
          const failure = tries === 1 ? nlError("low_disk", "full", "", 5_000) : undefined;
          const outcomes = jobs.map((job) => ({ ...job, index: 3, existed: false, failure }));
          call.write({ sequence, outcomes, more: [] });
        });
      },
    });
    const stream = (await servers.client([node.address])).submitStream();

    const answer = await stream.submit({ jobId, spec });
    stream.close();

    expect(answer).toMatchObject({ ok: true, value: { failure: undefined } });
    expect(tries).toBe(2);
  });

  test("remembers that an earlier try may have succeeded", async () => {
    const repeated = Promise.withResolvers<void>();
    let count = 0;
    const node = await servers.start({
      submitStream: (call) => {
        call.on("data", ({ sequence, jobs }: SubmitStreamRequest) => {
          count += 1;
          if (count === 3) repeated.resolve();
          const failure = nlError(count === 1 ? "indefinite" : "no_leader", "not now");
          const outcomes = jobs.map((job) => ({ ...job, index: 0, existed: false, failure }));
          if (count < 3) call.write({ sequence, outcomes, more: [] });
        });
      },
    });
    const client = await servers.client([node.address]);
    const stream = client.submitStream();

    const open = stream.submit({ jobId, spec });
    await repeated.promise;
    stream.close();

    expect(await open).toMatchObject({ ok: false, error: { code: "indefinite" } });
  });

  test("honours the retry delay of an overloaded cluster", async () => {
    let requestCount = 0;
    const arrived = Promise.withResolvers<void>();
    const node = await servers.start({
      submitStream: (call) => {
        call.on("data", ({ sequence, jobs }: SubmitStreamRequest) => {
          requestCount += 1;
          arrived.resolve();
          const failure = nlError("overloaded", "the queue is full", "", 60_000);
          const outcomes = jobs.map((job) => ({ ...job, index: 0, existed: false, failure }));
          call.write({ sequence, outcomes, more: [] });
        });
      },
    });
    const client = await servers.client([node.address]);
    const stream = client.submitStream();

    void stream.submit({ jobId, spec });
    await arrived.promise;
    await Bun.sleep(200);
    stream.close();

    expect(requestCount).toBe(1);
  });

  test("resolves pending submissions when it is closed", async () => {
    const node = await servers.start({ submitStream: (call) => call.on("data", () => {}) });
    const client = await servers.client([node.address]);
    const stream = client.submitStream();

    const open = stream.submit({ jobId, spec });
    stream.close();

    expect(await open).toMatchObject({ ok: false, error: { code: "unreachable" } });
  });
});
