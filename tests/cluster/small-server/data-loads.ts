import { expect } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { GrpcClient } from "../../../engine/client/grpc-client.ts";
import { LIMITS } from "../../../engine/model/limits.ts";
import { job, specWith } from "../../../engine/state/testing/test-cluster.ts";
import { until } from "../harness/until.ts";
import { fill, repeat } from "./repeat.ts";
import { LIMIT_MILLIS, MIB, type SmallServer } from "./server.ts";
import { WAITS } from "./table-loads.ts";

/** More than the server has. Data that is streamed needs no more memory at its limit of 10 GiB. */
const STREAMED_BYTES = 600 * MIB;
export const AT_ONCE = 200;

/** Distinct jobs of almost 4 MiB in total, which no node can run. */
export const largeBatch = (i: number) =>
  Array.from({ length: 33 }, (_, at) => 100 * i + at + 1).map((number) => ({
    jobId: job(number),
    spec: specWith({ require: ["disk=no"], env: { A: `${number}`.padEnd(120_000, "x") } }),
  }));

async function submit(server: SmallServer, document: object): Promise<string> {
  const { code, stdout, stderr } = await server.attempt(
    ["submit", "-f", "-"],
    JSON.stringify(document),
  );
  if (code !== 0) throw new Error(stderr);
  return stdout.trim();
}

async function run(server: SmallServer, document: object): Promise<string> {
  const id = await submit(server, document);
  await server.nl("wait", id);
  return id;
}

const read = (server: SmallServer, path: string, count = 1): Promise<void> =>
  repeat(count, () => server.send(`GET ${path}`), count);

/** Each moves data or requests of the largest size through the server. */
export const DATA_LOADS = {
  async "output and artifacts"(server) {
    const print = `head -c ${STREAMED_BYTES / 2} /dev/zero`;
    const printer = await run(server, { run: `${print}; ${print} >&2` });
    await read(server, `/v1/jobs/${printer}/output`, 8);
    const files = `cd $NL_OUTPUTS; seq 9999 | xargs touch; head -c ${STREAMED_BYTES} /dev/zero >big`;
    const writer = await run(server, { run: files, outputs: "required" });
    await read(server, `/v1/jobs/${writer}/artifacts`, 32);
    await read(server, `/v1/jobs/${writer}/artifacts/big`);
    await server.nl("rm", "--yes", printer, writer);
  },

  async "stalled readers of nl's own client"(server) {
    const sizeBytes = 30 * MIB;
    const jobId = await run(server, { run: `head -c ${sizeBytes} /dev/zero` });
    // Only output that has reached the store needs a turn.
    await Bun.sleep(5_000);
    const signal = AbortSignal.timeout(LIMIT_MILLIS);
    const open = () =>
      server.cluster.client().readOutput({ jobId }, signal)[Symbol.asyncIterator]();
    const oldest = open();
    let next = await oldest.next();
    await Bun.sleep(2_000);

    // The last of them starts only when the oldest has been cut off.
    await Promise.all(Array.from({ length: 32 }, () => open().next()));

    let readBytes = 0;
    for (; next.done !== true; next = await oldest.next())
      readBytes += next.value.ok ? next.value.value.data.length : Number.NaN;
    expect(readBytes).toBe(sizeBytes);
  },

  async uploads(server) {
    const directory = server.lab.path("upload");
    mkdirSync(directory);
    const big = Bun.file(join(directory, "big")).writer();
    const random = (): Uint8Array<ArrayBuffer> => crypto.getRandomValues(new Uint8Array(8 * MIB));
    for (let bytes = 0; bytes < STREAMED_BYTES; bytes += 8 * MIB) await big.write(random());
    await big.end();
    await server.nl("run", "--upload", directory, "--", "test", "-s", "big");
    const upload = (data: Uint8Array<ArrayBuffer>): Promise<string> =>
      server.send(`POST /v1/uploads/${Bun.SHA256.hash(data, "hex")}`, data);
    await repeat(1, () => upload(Buffer.alloc(STREAMED_BYTES)));
    await repeat(64, () => upload(random()), 64);
  },

  async "an upload with the most files that a node keeps"(server) {
    const directory = server.lab.path("upload");
    for (let i = 0; i < LIMITS.keptWorkFiles - 1_000; i++) {
      const parent = join(directory, `${Math.floor(i / 1_000)}`);
      if (i % 1_000 === 0) mkdirSync(parent, { recursive: true });
      writeFileSync(join(parent, `a-file-with-a-usual-name-${i}.txt`), "");
    }
    await server.nl("run", "--upload", directory, "--", "true");
  },

  async results(server) {
    const write = `(printf '"'; head -c ${MIB - 100} /dev/zero | tr '\\0' x; printf '"') >r.json`;
    const array = await run(server, {
      name: "part",
      run: write,
      result: "r.json",
      array: { count: 64 },
    });
    const check = `test $(wc -c <$NL_INPUTS/part/results.json) -gt ${63 * MIB}`;
    const readers = Array.from({ length: 4 }, () => run(server, { run: check, after: array }));
    await Promise.all(readers);
  },

  async "requests of the largest size"(server) {
    const atOnce = (add: (i: number) => Promise<string>) => repeat(AT_ONCE, add, AT_ONCE);
    await repeat(1, () => server.send("POST /v1/templates/t", WAITS));
    await atOnce((i) => server.send("POST /v1/templates/t/jobs", Buffer.alloc(4 * MIB, `${i} `)));
    const comment = `# ${"x".repeat(250_000)}\n`;
    await atOnce(() => server.send("POST /v1/jobs", `${comment}${JSON.stringify(WAITS)}`));
    const tooLarge = { countMax: AT_ONCE, until: /larger than/, atOnce: AT_ONCE };
    const body = Buffer.alloc(5 * MIB);
    await fill("larger payloads", tooLarge, () => server.send("POST /v1/templates/t/jobs", body));
  },

  async "gRPC requests of the largest size"(server) {
    const send = async (i: number): Promise<string> => {
      const answers = await server.client.submitJobs(largeBatch(i));
      if (!answers.ok) return answers.error.message;
      return answers.value.find(({ failure }) => failure)?.failure?.message ?? "";
    };
    // Most of these are rejected as overloaded.
    await Promise.all(Array.from({ length: AT_ONCE }, (_, i) => send(i)));
    await fill("batches", { countMax: AT_ONCE, until: /memory budget/, atOnce: 4 }, send);
  },

  async "submit streams"(server) {
    const clients = Array.from({ length: AT_ONCE }, () => server.cluster.client());
    // Otherwise the handshakes would spread the load.
    for (const client of clients) expect((await client.getStatus()).ok).toBe(true);
    const send = async (client: GrpcClient, i: number): Promise<readonly string[]> => {
      const stream = client.submitStream();
      const answers = await Promise.all(largeBatch(i).map((one) => stream.submit(one)));
      stream.close();
      client.close();
      return answers.map((one) => (one.ok ? one.value.failure : one.error)?.message ?? "accepted");
    };
    // How many of these get a stream in time depends on the machine's speed.
    expect((await Promise.all(clients.map(send))).flat()).toContain("accepted");
    await fill("streams", { countMax: AT_ONCE, until: /memory budget/, atOnce: 4 }, async (i) => {
      const answers = await send(server.cluster.client(), AT_ONCE + i);
      return answers.find((one) => one !== "accepted") ?? "";
    });
  },

  async "waiters and followers"(server) {
    const id = await submit(server, { run: "echo begun; sleep 900" });
    using followers = server.openReaders(`/v1/jobs/${id}/output?follow=true`, 1_000, "begun");
    await followers.done;
    using waiters = server.openReaders(`/v1/jobs/${id}/wait`, 3_900, "HTTP/1.1 ");
    const signal = AbortSignal.timeout(LIMIT_MILLIS);
    const calls = Array.from({ length: 6_000 }, () => server.client.waitJob(id, signal));
    // Nothing shows that a call has begun to wait.
    await Bun.sleep(10_000);
    await server.nl("cancel", id);
    await Promise.all([waiters.done, ...calls]);
  },

  async "oversubscribed jobs"(server) {
    const line = JSON.stringify({ command: ["sleep", "900"], oversubscribe: true, here: "." });
    const lines = Array(LIMITS.oversubscribedAttempts + 1).fill(line);
    expect((await server.attempt(["submit", "--jsonl", "-f", "-"], lines.join("\n"))).code).toBe(0);
    await until("they run", async () => {
      const status = await server.client.getStatus();
      return status.ok && status.value.counts?.running === LIMITS.oversubscribedAttempts;
    });
  },
} satisfies Record<string, (server: SmallServer) => Promise<void>>;
