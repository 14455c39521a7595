import { afterEach, describe, expect, test } from "bun:test";
import type { ReadOutputRequest } from "../../proto/gen/nl/v1/jobs.ts";
import { nlError } from "../model/error-code.ts";
import type { JobId } from "../model/ids.ts";
import { FakeServers, statusOf } from "./testing/fake-server.ts";

const servers = new FakeServers();
afterEach(() => servers.stop());

const jobId = "aaaaaaaaaaaa" as JobId;
const soon = () => AbortSignal.timeout(50_000);

describe("output", () => {
  const chunk = (offset: number, text: string, complete = false) => ({
    offset,
    stream: 1,
    data: Buffer.from(text),
    skippedBytes: 0,
    skippedCause: "",
    nodeId: "",
    at: 1,
    complete,
    attempt: 1,
    written: [],
  });

  test("resumes at the same offset on another node, without gaps or duplicates", async () => {
    const requests: ReadOutputRequest[] = [];
    const breaking = await servers.start({
      readOutput: (call) => {
        requests.push(call.request);
        call.write(chunk(0, "one "));
        call.write(chunk(4, "two "));
      },
    });
    const other = await servers.start({
      readOutput: (call) => {
        requests.push(call.request);
        call.write(chunk(4, "two "));
        call.write(chunk(8, "three"));
        call.write(chunk(13, "", true));
        call.end();
      },
    });
    const client = await servers.client([breaking.address, other.address]);

    const request = { jobId, follow: true, tailBytes: 100 };
    let text = "";
    for await (const one of client.readOutput(request, soon())) {
      text += one.ok ? one.value.data.toString() : one.error.message;
      if (text === "one two ") await breaking.kill();
    }

    expect(text).toBe("one two three");
    expect(requests[1]).toMatchObject({ attempt: 1, offset: 8, tailBytes: 0 });
  });

  test("is read through a running node when the first addresses are unreachable", async () => {
    const dead = [await servers.start({}), await servers.start({})];
    for (const node of dead) await node.kill();
    const living = await servers.start({
      readOutput: (call) => {
        call.write(chunk(0, "here", true));
        call.end();
      },
    });
    const client = await servers.client([...dead.map(({ address }) => address), living.address]);

    const chunks = await Array.fromAsync(client.readOutput({ jobId }, soon()));

    expect(chunks).toMatchObject([{ ok: true, value: { data: Buffer.from("here") } }]);
  });

  test("is retried for as long as other calls when the cluster becomes unreachable", async () => {
    const node = await servers.start({
      readOutput: (call) => call.write(chunk(0, "one "), () => void node.kill()),
    });
    const client = await servers.client([node.address], 500);

    const chunks = await Array.fromAsync(client.readOutput({ jobId, follow: true }, soon()));

    expect(chunks.at(-1)).toMatchObject({ ok: false, error: { code: "unreachable" } });
  });

  test("resumes on another node after the job was silent for longer than the timeout", async () => {
    const SILENCE_MILLIS = 2_600;
    const breaking = await servers.start({
      readOutput: () => setTimeout(() => void breaking.kill(), SILENCE_MILLIS),
    });
    const other = await servers.start({
      readOutput: (call) => {
        call.write(chunk(0, "at last", true));
        call.end();
      },
    });
    const client = await servers.client([breaking.address, other.address], 2_000);

    const reading = client.readOutput({ jobId, follow: true }, AbortSignal.timeout(50_000));

    const [first] = await Array.fromAsync(reading);
    expect(first).toMatchObject({ ok: true, value: { data: Buffer.from("at last") } });
  });

  test("is not followed if the read is aborted while connecting", async () => {
    const node = await servers.start({ readOutput: () => {} });
    const client = await servers.client([node.address]);
    const givenUp = new AbortController();

    const reading = Array.fromAsync(client.readOutput({ jobId, follow: true }, givenUp.signal));
    givenUp.abort();

    expect(await reading).toEqual([]);
  });

  test("is read through another node when this one has too many readers", async () => {
    const full = await servers.start({
      readOutput: (call) => call.emit("error", statusOf(nlError("overloaded", "too many"))),
    });
    const other = await servers.start({
      readOutput: (call) => {
        call.write(chunk(0, "here", true));
        call.end();
      },
    });
    const client = await servers.client([full.address, other.address], 30_000);

    const chunks = await Array.fromAsync(client.readOutput({ jobId }, soon()));

    expect(chunks).toMatchObject([{ ok: true, value: { data: Buffer.from("here") } }]);
  });

  test("ends with the server's error when the read is rejected", async () => {
    const rejection = nlError("not_found", "no such job");
    const node = await servers.start({
      readOutput: (call) => call.emit("error", statusOf(rejection)),
    });
    const client = await servers.client([node.address]);

    const chunks = await Array.fromAsync(client.readOutput({ jobId }, soon()));

    expect(chunks).toEqual([{ ok: false, error: rejection }]);
  });
});
