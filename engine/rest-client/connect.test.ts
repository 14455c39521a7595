import { afterAll, expect, test } from "bun:test";
import { connect } from "./connect.ts";

/** Mistakes that the compiler does not see, above all in JavaScript. */

const DELAY_MILLIS = 20;
const server = Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  // Slower than a timer that has overflowed.
  fetch: () => Bun.sleep(DELAY_MILLIS).then(() => Response.json({ api: 1, id: "a", job: {} })),
});
afterAll(() => server.stop(true));

const settings = { url: server.url.href, token: "t", retryMillis: 0 };
const nl = connect(settings);
const job = { run: "true" };
const untyped = (value: unknown) => value as never;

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
  const patient = connect({ ...settings, requestTimeoutMillis: Number.POSITIVE_INFINITY });

  expect(await patient.submit(job)).toBe("a");
});
