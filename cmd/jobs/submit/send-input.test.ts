import { expect, spyOn, test } from "bun:test";
import type { Client } from "../../../engine/client/client.ts";
import { ok } from "../../../engine/lib/result.ts";
import type { JobId } from "../../../engine/model/ids.ts";
import { TaskInput } from "../../../engine/task-host/tasks/task-input.ts";
import type { World } from "../../cli/world.ts";
import { BufferedInput } from "./buffered-input.ts";
import { type InputSending, sendInput } from "./send-input.ts";

const jobId = "testtesttest" as JobId;

function send(client: InputSending["client"], world: Pick<World, "input" | "err">): Promise<void> {
  const { signal } = new AbortController();
  const sending = { client, jobId, world, signal, hasGivenId: true };
  return sendInput(new BufferedInput(world.input(), { isCompared: true }), sending);
}

/** A job that accepts at most `stepBytes` per call and `readsMax` in total. */
function jobThatTakes(stepBytes: number, readsMax = Number.POSITIVE_INFINITY) {
  const got: Buffer[] = [];
  const cancelled: string[] = [];
  let isWhole = false;
  const client: Pick<Client, "writeInput" | "cancelJob"> = {
    async writeInput({ offset, data, end }) {
      const chunk = data.subarray(0, stepBytes);
      got.push(Buffer.from(chunk));
      isWhole = end && chunk.length === data.length;
      const taken = offset + chunk.length;
      return ok({ offset: taken, closed: taken >= readsMax });
    },
    async cancelJob(id) {
      cancelled.push(id);
      return ok({ jobId: id, state: "cancelled", index: 1 });
    },
  };
  return { client, cancelled, text: () => Buffer.concat(got).toString(), isWhole: () => isWhole };
}

async function* lines(count: number, failure?: Error): AsyncGenerator<Uint8Array> {
  for (let number = 1; number <= count; number++) yield Buffer.from(`${number}\n`);
  if (failure !== undefined) throw failure;
}

test("a job gets every byte in order, also when it takes less than it is sent", async () => {
  const job = jobThatTakes(3);
  const world = { input: () => lines(100), err: () => undefined };

  await send(job.client, world);

  expect(job.text()).toBe(Buffer.concat(await Array.fromAsync(lines(100))).toString());
  expect(job.isWhole()).toBe(true);
});

test("a job that starts late gets every byte of a large input", async () => {
  const input = Buffer.alloc(3_500_000, "0123456789");
  const got: Buffer[] = [];
  let calls = 0;
  const cancelled: string[] = [];
  const client: Pick<Client, "writeInput" | "cancelJob"> = {
    async writeInput({ offset, data }) {
      calls += 1;
      // Until the job runs, each chunk's response only echoes its offset.
      if (calls <= 4) return ok({ offset, closed: false });
      const taken = got.reduce((bytes, { length }) => bytes + length, 0);
      if (offset !== taken) return ok({ offset: taken, closed: false });
      got.push(Buffer.from(data));
      return ok({ offset: taken + data.length, closed: false });
    },
    async cancelJob(id) {
      cancelled.push(id);
      return ok({ jobId: id, state: "cancelled", index: 1 });
    },
  };
  const whole = async function* () {
    yield input;
  };
  const world = { input: whole, err: () => undefined };

  await send(client, world);

  expect(cancelled).toEqual([]);
  expect(Buffer.concat(got).equals(input)).toBe(true);
});

test.each([
  { bytesPerMilli: 32, bytesMax: 64_000 },
  { bytesPerMilli: 100_000, bytesMax: 1024 * 1024 },
])("requests are sized for a link of $bytesPerMilli kB/s", async ({ bytesPerMilli, bytesMax }) => {
  const sizes: number[] = [];
  let now = 0;
  using _ = spyOn(performance, "now").mockImplementation(() => now);
  const client: Pick<Client, "writeInput" | "cancelJob"> = {
    ...jobThatTakes(0).client,
    async writeInput({ offset, data }) {
      sizes.push(data.length);
      now += data.length / bytesPerMilli;
      return ok({ offset: offset + data.length, closed: false });
    },
  };
  const input = async function* () {
    yield Buffer.alloc(3_500_000);
  };
  const world = { input, err: () => undefined };

  await send(client, world);

  expect(Math.max(...sizes)).toBe(bytesMax);
});

test("the rest is not sent to a job that stops reading", async () => {
  const job = jobThatTakes(2, 2);
  const world = { input: () => lines(100), err: () => undefined };

  await send(job.client, world);

  expect(job.text()).toBe("1\n");
  expect(job.isWhole()).toBe(false);
});

test("a read error is not mistaken for end of input", async () => {
  const job = jobThatTakes(100);
  const printed: string[] = [];
  const failure = Object.assign(new Error("read"), { code: "EIO" });
  const world = { input: () => lines(2, failure), err: (text: unknown) => printed.push(`${text}`) };

  await send(job.client, world);

  expect(job.isWhole()).toBe(false);
  expect(job.cancelled).toEqual([jobId]);
  expect(printed.join("")).toContain("failed to send its input: input/output error");
});

test("a job that starts late still gets end of input, even if the input is empty", async () => {
  const job = jobThatTakes(100);
  const ends: boolean[] = [];
  const client: typeof job.client = {
    ...job.client,
    async writeInput(chunk, signal) {
      ends.push(chunk.end);
      const waits = ends.length < 3;
      return waits ? ok({ offset: 0, closed: false, waits }) : job.client.writeInput(chunk, signal);
    },
  };
  const world = { input: () => lines(0), err: () => undefined };

  await send(client, world);

  expect(job.isWhole()).toBe(true);
});

test("a repeated submission continues the input where the first one stopped", async () => {
  const whole = Buffer.concat(await Array.fromAsync(lines(100)));
  const task = new TaskInput();
  await task.write({ offset: 0, data: whole.subarray(0, 50), end: false });
  const client = { ...jobThatTakes(0).client };
  client.writeInput = async (chunk) => ok(await task.write(chunk));
  const world = { input: () => lines(100), err: () => undefined };

  await send(client, world);

  expect(Buffer.concat(await Array.fromAsync(task))).toEqual(whole);
});

test.each([2, 1024 * 1024, 2_500_000])(
  "a repeated submission adds nothing to %d bytes of another input",
  async (sentBytes) => {
    const task = new TaskInput();
    await task.write({ offset: 0, data: Buffer.alloc(sentBytes, "a"), end: false });
    const reading = Array.fromAsync(task);
    const client = { ...jobThatTakes(0).client };
    client.writeInput = async (chunk) => ok(await task.write(chunk));
    const input = () => new Blob([Buffer.alloc(3_000_000, "b")]).stream();

    await send(client, { input, err: () => undefined });

    await task.write({ offset: sentBytes, data: Buffer.alloc(0), end: true });
    expect(Buffer.concat(await reading).length).toBe(sentBytes);
  },
);
