import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { type AddressInfo, createConnection, createServer, type Socket } from "node:net";
import { connect, type JobDocument, JobError, NlError } from "nl";

/**
 * A user's program, compiled against the packed package and run by Node and by Bun. NL_URL has the
 * HTTPS ports of three servers, and the argument is the HTTP port of the last one.
 */

const nl = connect();
const httpPort = Number(process.argv[2]);
const runtime = "Bun" in globalThis ? "bun" : "node";
const small = { resources: { cpu: "10m", memory: "32Mi" } } satisfies JobDocument;

/** Never called: it compiles only if each of these lines is an error. */
export function mistakes(): void {
  // @ts-expect-error a misspelled field
  void nl.submit({ run: "true", retrys: 2 });
  // @ts-expect-error a duration without a unit
  void nl.submit({ run: "true", timeout: 90 });
  // @ts-expect-error not one of the choices
  void nl.submitFlow({ jobs: { a: { run: "true", network: "nat" } } });
}

async function runsJobs(): Promise<void> {
  const { stdout, stderr } = await nl.run({ ...small, run: "echo é; echo warning >&2" });
  const failure = await nl.run({ ...small, run: "echo why >&2; exit 3" }).catch((error) => error);
  const long = { ...small, run: "seq 100000", output_keep: "1Ki" };

  assert.deepEqual([stdout, stderr], ["é\n", "warning\n"]);
  assert(failure instanceof JobError);
  assert.match(failure.message, /failed .*exit code 3\)\nwhy$/);
  await assert.rejects(nl.run(long), /bytes of its output are missing/);
  await assert.rejects(nl.submit({ run: "true", timeout: "soon" }), { code: "invalid_spec" });
  await assert.rejects(nl.get("000000000000"), NlError);
}

async function readsAllOutput(): Promise<void> {
  const cut = await nl.run({ ...small, run: String.raw`printf 'a\342\202'` });
  const array = await nl.submit({ ...small, run: "echo $NL_ARRAY_INDEX", result: { from: "stdout" }, array: { count: 2 } });

  let read = "";
  for await (const { text } of nl.logs(cut.id)) read += text;

  assert.equal(read, "a\ufffd");
  const chunks: string[] = [];
  for await (const { element, text } of nl.logs(array, { follow: true })) chunks.push(`${element}: ${text}`);
  assert.deepEqual(chunks, ["0: 0\n", "1: 1\n"]);
  assert.deepEqual(await nl.result(array), [0, 1]);
}

async function mapsItems(): Promise<void> {
  const job = { ...small, run: 'echo "<$NL_ARRAY_ITEM>"; [ "$NL_ARRAY_ITEM" != 2 ]' };
  const outcomes = await nl.map(["a; b", 2, ""], job, { maxParallel: 1, check: false });

  assert.deepEqual(
    outcomes.map(({ state, stdout }) => `${state} ${stdout}`),
    ["completed <a; b>\n", "failed <2>\n", "completed <>\n"],
  );
  assert.equal((await nl.get(outcomes[0]?.id ?? "")).spec?.array?.maxParallel, 1);
  await assert.rejects(nl.map([1, 2], job), /1 of 2 items failed/);
  await assert.rejects(nl.map(["a\0b"], job), /item 0/);
  assert.deepEqual(await nl.map([], job), []);

  // Too large for a job, so the client uploads the list.
  const large = ["a", "b", "c"].map((letter) => letter.repeat(50_000));
  const echoed = await nl.map(large, { ...small, run: 'printf %s "$NL_ARRAY_ITEM"' });
  assert(echoed.map(({ stdout }) => stdout).join() === large.join());
}

async function fetchesFiles(): Promise<void> {
  const upload = await nl.upload(execFileSync("tar", ["-c", "package.json"]));
  const run = "mkdir out; cp package.json 'out/a #1.json'; echo '{\"n\":1}' >r.json";
  const { id } = await nl.run({ ...small, upload, run, artifacts: ["out/*"], result: "r.json" });

  assert((await nl.artifacts(id)).some(({ path }) => path === "out/a #1.json"));
  assert.equal(Buffer.from(await nl.artifact(id, "out/a #1.json")).toString(), "{}\n");
  assert.deepEqual(await nl.result(id), { n: 1 });
}

async function runsFlows(): Promise<void> {
  const id = await nl.submitFlow(
    {
      parameters: [{ name: "rank", type: "integer" }],
      defaults: small,
      jobs: { a: { run: "true", priority: "${rank}" }, b: { run: "true", after: "a" } },
      finally: { c: { run: "true" } },
    },
    { parameters: { rank: 7 } },
  );
  const endless = await nl.submitFlow({ defaults: small, jobs: { a: { run: "sleep 600" } } });
  await nl.cancelFlow(endless);
  const { flow, steps } = await nl.waitFlow(id);

  assert.deepEqual([flow?.state, flow?.counts], ["completed", { completed: 3 }]);
  assert.equal(steps[0]?.job?.spec?.priority, 7);
  assert.equal((await nl.waitFlow(endless)).flow?.state, "cancelled");
}

async function cancelsOnAbort(): Promise<void> {
  const job = { ...small, run: "sleep 600" };
  const idempotencyKey = `abort-${runtime}`;
  const abort = new AbortController();
  const running = nl.run(job, { idempotencyKey, signal: abort.signal });
  abort.abort(new Error("stop"));

  await assert.rejects(running, /stop/);
  const id = await nl.submit(job, { idempotencyKey });
  assert.equal((await nl.wait(id)).state, "cancelled");
  await nl.cancel(id);
}

/** A way to the last server that mistreats its responses. Returns its URL. */
async function faultyProxy(onResponse: (data: Buffer, client: Socket) => void): Promise<string> {
  const proxy = createServer((client) => {
    const server = createConnection(httpPort, "127.0.0.1");
    for (const socket of [client, server]) socket.on("error", () => {}).unref();
    client.on("close", () => server.destroy()).pipe(server);
    server.on("data", (data: Buffer) => onResponse(data, client));
  });
  await once(proxy.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}

async function submitsOnceIfResponsesAreLost(): Promise<void> {
  const created: string[] = [];
  const silent = await faultyProxy(() => {});
  const losing = await faultyProxy((data, client) => {
    const id = /(?<="id":")\w+/.exec(`${data}`)?.[0];
    if (id !== undefined && created.push(id) === 1) client.destroy();
    else client.write(data);
  });
  const hurried = connect({ url: [silent, losing], requestTimeoutMillis: 1_000 });

  const id = await hurried.submit({ ...small, run: "true" });

  assert(created.length > 1);
  assert.deepEqual(new Set(created), new Set([id]));
}

async function resumesTruncatedOutput(): Promise<void> {
  const { id, stdout } = await nl.run({ ...small, run: "yes €€€€€€€ | head -n 40000" });
  let [passedBytes, cuts] = [0, 0];
  const url = await faultyProxy((data, client) => {
    if (client.writableEnded) return;
    passedBytes += data.length;
    if (passedBytes < 600_000 || cuts > 0) return void client.write(data);
    cuts += 1;
    client.end(data.subarray(0, data.length / 2));
  });

  let read = "";
  for await (const { text } of connect({ url }).logs(id)) read += text;

  assert.equal(cuts, 1);
  assert(read === stdout && read.length === 8 * 40_000);
}

async function rejectsWrongSettings(): Promise<void> {
  await assert.rejects(connect({ token: "wrong" }).get("0000"), { code: "unauthenticated" });
  const ca = (await import("node:tls")).rootCertificates[0];
  await assert.rejects(connect({ ca }).get("0000"), { code: "unreachable", message: /certif/ });
  assert.throws(() => connect({ url: "localhost:7181" }), /not an HTTP or HTTPS URL/);
}

/** The test kills the first server, which this program is reading from, and then closes stdin. */
async function followsThroughFailover(): Promise<void> {
  const run = "sleep 600 & trap 'echo two; exit' TERM; echo one; wait";
  const id = await nl.submit({ ...small, run, require: { node: "n3" } });
  const read: string[] = [];
  for await (const { text } of nl.logs(id, { follow: true, stream: "stdout" })) {
    if (read.push(text) > 1) continue;
    console.log("following");
    await once(process.stdin.resume(), "end");
    await nl.cancel(id);
  }

  assert.deepEqual(read, ["one\n", "two\n"]);
}

await Promise.all([
  runsJobs(),
  readsAllOutput(),
  mapsItems(),
  fetchesFiles(),
  runsFlows(),
  cancelsOnAbort(),
  submitsOnceIfResponsesAreLost(),
  resumesTruncatedOutput(),
  rejectsWrongSettings(),
]);
await followsThroughFailover();
