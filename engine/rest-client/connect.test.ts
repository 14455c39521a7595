import { afterAll, beforeEach, expect, spyOn, test } from "bun:test";
import { connect } from "./connect.ts";

/** What a real cluster does too rarely or too slowly for `tests/integrations`. */

/** Longer than a timer that has overflowed. */
const DELAY_MILLIS = 20;

let responses: (string | Response)[] = [];
let requests: string[] = [];
const server = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  async fetch({ url, headers }) {
    const range = headers.has("range") ? ` ${headers.get("range")} ${headers.get("if-range")}` : "";
    requests.push(url.slice(new URL(url).origin.length) + range);
    await Bun.sleep(DELAY_MILLIS);
    const response = responses.shift() ?? json({ id: "a" });
    return typeof response === "string" ? new Response(response) : response;
  },
});
beforeEach(() => {
  responses = [];
  requests = [];
});
afterAll(() => server.stop(true));

const json = (fields: object): string => JSON.stringify({ api: 1, ...fields });
const settings = { url: server.url.href, token: "t" };
const nl = connect(settings);
const job = { run: "true" };
const untyped = (value: unknown) => value as never;

// The compiler does not see these mistakes in JavaScript.
test.each<[string, () => unknown]>([
  ["unknown option max_parallel", () => nl.map([], job, untyped({ max_parallel: 1 }))],
  ["unknown option idempotency_key", () => nl.submit(job, untyped({ idempotency_key: "k" }))],
  ["unknown option timeout", () => nl.get("abcd", untyped({ timeout: "1m" }))],
  ["unknown option tail", () => nl.logs("abcd", untyped({ tail: 5 })).next()],
  ["unknown option urls", () => connect(untyped({ ...settings, urls: [] }))],
  ["options must be an object", () => nl.logs("abcd", untyped(true)).next()],
  ["retryMillis must be", () => connect({ ...settings, retryMillis: Number.NaN })],
  ["requestTimeoutMillis must be", () => connect({ ...settings, requestTimeoutMillis: 0 })],
  ["ca must be", () => connect({ ...settings, ca: "/etc/nl/ca.pem" })],
  ["upload takes the bytes", () => nl.upload(untyped("./src"))],
  ["parameter p must be", () => nl.submitFlow({ jobs: {} }, untyped({ parameters: { p: {} } }))],
  ["parameter q must be", () => nl.submitFlow({ jobs: {} }, { parameters: { q: Number.NaN } })],
])("rejects a call with: %s", async (message, call) => {
  const calling = (async () => call())();

  await expect(calling).rejects.toMatchObject({
    code: "invalid_argument",
    message: expect.stringContaining(message),
  });
});

test("one object of options can be passed to every method", async () => {
  const options = { signal: undefined, check: false, idempotencyKey: "k" };

  expect(await nl.submit(job, options)).toBe("a");
});

test("an infinite timeout waits for the response", async () => {
  const patient = connect({ ...settings, requestTimeoutMillis: Infinity, retryMillis: 0 });

  expect(await patient.submit(job)).toBe("a");
});

test("requests keep the path prefix of the URL", async () => {
  await connect({ ...settings, url: `${server.url.href}nl/` }).submit(job);

  expect(requests).toEqual(["/nl/v1/jobs"]);
});

test("wait continues after the server's time limit", async () => {
  responses = ["running", "failed"].map((state) => json({ job: { id: "abcd", state } }));

  expect((await nl.wait("abcd")).state).toBe("failed");
});

test("waitFlow continues between two steps, with the same flow", async () => {
  responses = ["running", "failed"].map((state) => json({ flow: { id: "f1", state }, steps: [] }));

  const { flow } = await nl.waitFlow("nightly");

  expect([flow?.state, requests.at(-1)]).toEqual(["failed", "/v1/flows/f1"]);
});

test("logs resumes with its options if a proxy ends the response early", async () => {
  const output = (id: string, text: string): string => {
    const data = { attempt: 2, stream: "stderr", skippedBytes: 0, data: btoa(text) };
    return `event: output\nid: ${id}\ndata: ${JSON.stringify(data)}\n\n`;
  };
  responses = [output("2.1", "a"), `${output("2.2", "b")}event: end\n\n`];

  const chunks = await Array.fromAsync(nl.logs("abcd", { attempt: 2, stream: "stderr" }));

  expect(chunks.map(({ text }) => text)).toEqual(["a", "b"]);
  expect(requests.at(-1)).toEndWith("attempt=2&stream=stderr&since=2.1");
});

/** A download that falls silent after `text`. */
const stalled = (text: string, status = 200): Response =>
  new Response(new ReadableStream({ start: (body) => body.enqueue(Buffer.from(text)) }), {
    status,
    headers: { etag: '"1"' },
  });

test.each([
  ["resumes", new Response("cdef", { status: 206 })],
  ["starts again if the server sends all of it", new Response("abcdef")],
])("an interrupted artifact %s", async (_, rest) => {
  responses = [stalled("abc"), rest];
  const requestTimeoutMillis = 123_000;
  const start = globalThis.setTimeout;
  let waits = 0;
  // The client waits for the headers, then for the text, and then in vain.
  const shortened = (callback: () => void, millis: number): Timer =>
    start(callback, millis === requestTimeoutMillis && ++waits === 3 ? 0 : millis);
  using _timers = spyOn(globalThis, "setTimeout").mockImplementation(shortened as typeof start);

  const bytes = await connect({ ...settings, requestTimeoutMillis }).artifact("abcd", "f");

  expect(bytes.toString()).toBe("abcdef");
  expect(requests.at(-1)).toBe('/v1/jobs/abcd/artifacts/f bytes=2- "1"');
});

test("an artifact that always breaks off at the same byte fails", async () => {
  responses = [stalled("abc"), ...Array.from({ length: 5 }, () => stalled("c", 206))];
  const impatient = connect({ ...settings, requestTimeoutMillis: 200, retryMillis: 1 });

  await expect(impatient.artifact("abcd", "f")).rejects.toMatchObject({ code: "unreachable" });
});

test("flow parameters are not sent in the query, whose length proxies limit", async () => {
  responses = [json({ id: "abcd" }), json({ id: "abcd" })];

  for (const ids of ["1", "1".repeat(5_000)]) await nl.submitFlow({}, { parameters: { ids } });

  expect(requests.slice(-2)).toEqual(["/v1/flows", "/v1/flows"]);
});

test("the result of an array is the list that the server returns", async () => {
  const spec = { result: "r.json", workdir: "", array: { count: 2 } };
  responses = [json({ job: { id: "abcd", spec } }), "[1,2]\n"];

  expect(await nl.result("abcd")).toEqual([1, 2]);
});

test("run reports a lost node as the job's failure, without waiting for that node", async () => {
  const attempts = [{ state: "lost", startedAt: "2026-01-01T00:00:00Z" }];
  const lost = { id: "abcd", state: "failed", reason: "node-lost", exitCode: null, attempts };
  responses = [json(lost), json({ job: lost }), "event: end\n\n"];

  await expect(nl.run(job)).rejects.toThrow("job abcd failed (node-lost)");

  expect(requests.at(-1)).toContain("follow=true");
});

const element = (arrayIndex: number, stdout: string | null) => ({
  job: { id: `e${arrayIndex}`, array: "abcd", arrayIndex, state: "completed", detail: "" },
  notes: [],
  output: stdout === null ? null : { stdout: btoa(stdout), stderr: "" },
});
const batch = (id: number, elements: readonly object[]): string =>
  `id: ${id}\nevent: elements\ndata: ${JSON.stringify({ elements })}\n\n`;
const END = "event: end\n\n";

/** The responses for an element that is read alone. */
function alone(index: number, text: string): readonly string[] {
  const data = { attempt: 1, stream: "stdout", skippedBytes: 0, data: btoa(text) };
  const finished = json({ job: { ...element(index, null).job, attempts: [] } });
  return [finished, `event: output\ndata: ${JSON.stringify(data)}\n\n${END}`];
}

test("map receives the outcomes of all items in one response", async () => {
  const items = Array.from({ length: 300 }, (_, at) => `${at}`);
  const all = items.map((item, at) => element(at, item));
  responses = [
    json({ id: "abcd" }),
    batch(0, all.slice(100)) + batch(300, all.slice(0, 100)) + END,
  ];

  const outcomes = await nl.map(items, job);

  expect(outcomes.map(({ stdout }) => stdout)).toEqual(items);
  expect(requests).toEqual(["/v1/jobs", "/v1/jobs/abcd/elements"]);
});

test("map resumes its stream, reads a large output once, and reports what never started", async () => {
  const large = element(2, null);
  const [first, second] = [batch(1, [element(0, "a"), large]), batch(3, [element(1, "b"), large])];
  responses = [json({ id: "abcd" }), first, ...alone(2, "large"), second + END];

  const outcomes = await nl.map([0, 1, 2, 3], job, { check: false });

  expect(outcomes.map(({ state, stdout }) => `${state} ${stdout}`)).toEqual([
    "completed a",
    "completed b",
    "completed large",
    "skipped ",
  ]);
  expect(requests.slice(4)).toEqual(["/v1/jobs/abcd/elements?since=1"]);
});

test("map reads each element from a server that lacks the stream", async () => {
  const problem = { type: "urn:nl:error:not_found", code: "not_found", detail: "no such route" };
  responses = [json({ id: "abcd" }), Response.json(problem, { status: 404 }), ...alone(0, "a")];

  expect(await nl.map([0], job)).toMatchObject([{ state: "completed", stdout: "a" }]);
});

test("the note of a completed job is in its outcome, and is a warning unless unchecked", async () => {
  const noted = { id: "abcd", state: "completed", detail: "a child was killed", attempts: [] };
  const run = [json(noted), json({ job: noted }), "event: end\n\n"];
  const steps = [{ name: "load", job: noted }];
  responses = [...run, ...run, json({ job: noted }), json({ flow: { state: "completed" }, steps })];
  using warning = spyOn(process, "emitWarning").mockImplementation(() => {});

  const outcomes = [await nl.run(job), await nl.run(job, { check: false }), await nl.wait("abcd")];
  const flow = await nl.waitFlow("nightly");

  const note = "job abcd completed: a child was killed";
  expect(outcomes.map(({ notes }) => notes)).toEqual([[note], [note], [note]]);
  expect(flow.notes).toEqual(["load completed: a child was killed"]);
  expect(warning.mock.calls).toEqual([[note, "NlWarning"]] as never);
});

test("waiting for an array or a flow reports the notes of the elements, grouped", async () => {
  const array = { id: "abcd", state: "completed", detail: "", elements: { completed: 6 } };
  const noted = { state: "completed", startedAt: "2026-01-01T00:00:00Z", detail: "a note" };
  const page = (indexes: readonly number[], nextCursor: string): string =>
    json({
      jobs: indexes.map((arrayIndex) => ({ ...noted, array: "abcd", arrayIndex })),
      nextCursor,
    });
  const pages = [page([5, 4, 3], "next"), page([2, 1, 0], "")];
  const flow = json({ flow: { state: "completed" }, steps: [{ name: "load", job: array }] });
  responses = [json({ job: array }), ...pages, flow, ...pages];

  const results = [await nl.wait("abcd"), await nl.waitFlow("nightly")];

  const listed = [5, 4, 3].map((index) => `job abcd/${index} completed: a note`);
  const notes = [...listed, "job abcd/2 completed: a note (and 2 similar)"];
  expect(results.map((result) => result.notes)).toEqual([notes, notes]);
  expect(requests.at(-1)).toBe("/v1/jobs?array=abcd&limit=1000&cursor=next");
});

test("a server's explanation is reported, and not that the last server tried is down", async () => {
  const problem = { type: "urn:nl:error:no_leader", code: "no_leader", detail: "no leader" };
  responses = [Response.json(problem, { status: 503 })];
  const stopped = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response() });
  const url = [server.url.href, stopped.url.href];
  await stopped.stop(true);

  const getting = connect({ ...settings, url, retryMillis: 0 }).get("abcd");

  await expect(getting).rejects.toMatchObject({ code: "no_leader" });
});
