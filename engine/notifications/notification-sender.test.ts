import { afterAll, expect, test } from "bun:test";
import { createHmac } from "node:crypto";
import { err, ok } from "../lib/result.ts";
import type { JobId, UnixMillis } from "../model/ids.ts";
import { hereNote } from "../model/legacy/names-in-note.ts";
import { NOTIFICATION_FORMATS } from "../model/notifications/notification-format.ts";
import type { DeliveryError, Message } from "../platform/notifier.ts";
import { MASKED_BYTES_MAX } from "./message-masks.ts";
import { NotificationSender } from "./notification-sender.ts";
import { createCertificates } from "./testing/mail-server.ts";
import { sampleJob, sampleMessage } from "./testing/sample-message.ts";

type Taken = { readonly headers: Headers; readonly body: string; readonly path: string };
const taken: Taken[] = [];
const server = Bun.serve({
  port: 0,
  hostname: "127.0.0.1",
  async fetch(request) {
    const { pathname: path } = new URL(request.url);
    taken.push({ headers: request.headers, body: await request.text(), path });
    const query = new URL(request.url).searchParams;
    if (query.has("status")) {
      return new Response("", { status: Number(query.get("status")), headers: [...query] });
    }
    if (path === "/moved") return Response.redirect("/elsewhere");
    return new Response("", { status: path === "/full" ? 503 : 204 });
  },
});
afterAll(() => server.stop(true));

const secretValue = (name: string): string =>
  name.startsWith("large") ? name.padEnd(MASKED_BYTES_MAX / 4, "x") : `key of ${name}`;

let ca: readonly string[] | null = null;

const sender = new NotificationSender({
  mailOnNode: () => Promise.reject(new Error("no message is for a Unix account")),
  settings: () => ({ hosts: ["127.0.0.1"], command: "test $(wc -c) -gt 50", ...(ca && { ca }) }),
  open: async ({ name, sealed }) =>
    name === "gone"
      ? err("the secret gone cannot be opened")
      : ok(Buffer.from(name === "url" ? sealed : secretValue(name))),
  ownDashboard: () => "https://n1:7181",
  readChanges: async () => new Map(),
  readExcerpt: async ({ mask }) => mask("denied: key of db"),
  now: () => 1_000 as UnixMillis,
});

const deliver = (message: Message): Promise<DeliveryError | null> =>
  new Promise((done) => sender.send(message, done));

async function send(to: string, secret: Message["secret"] = null, name = "nightly <!all>") {
  const error = await deliver(sampleMessage(to, { secret, jobs: [sampleJob({ name })] }));
  return error?.problem ?? null;
}

test("a receiver under a private CA is trusted only with that CA, and gets one request", async () => {
  const [own, other] = [await createCertificates(), await createCertificates()];
  let requests = 0;
  const tls = { cert: own.certificatePem, key: own.keyPem };
  await using chat = Bun.serve({
    port: 0,
    hostname: "127.0.0.1",
    tls,
    fetch: () => new Response(`${++requests}`),
  });

  const problems = [];
  for (ca of [[other.caPem], [other.caPem, own.caPem], null])
    problems.push(await send(`${chat.url}`));

  expect(problems).toEqual([
    expect.stringContaining("notify-ca"),
    null,
    expect.stringContaining("notify-ca"),
  ]);
  expect(requests).toBe(1);
});

test("a notification lists the finished jobs and is signed with a secret", async () => {
  const secret = { name: "hook", sealed: "", sealedBy: "" };

  expect(await send(`${server.url}x`, secret)).toBeNull();

  const { headers, body } = taken.at(-1) ?? { headers: new Headers(), body: "" };
  expect(JSON.parse(body)).toMatchObject({
    event: "jobs.ended",
    text: "dev: nightly '!all' (0123456789ab) failed: exit code 1\nhttps://n1:7181/jobs/0123456789ab",
    jobs: [{ name: "nightly <!all>", submittedAt: "1970-01-01T00:00:00.000Z" }],
  });
  const digest = createHmac("sha256", "key of hook").update(`1000.${body}`).digest("hex");
  expect(headers.get("nl-signature")).toBe(`sha256=${digest}`);
});

test("a failed delivery is reported without the URL", async () => {
  expect(await send(`${server.url}full`)).toBe("the webhook returned status 503");
  expect(await send("http://127.0.0.1:1/secret-token")).toMatch(/^cannot connect to the webhook/);
});

test("a notification that cannot be signed is not sent, and reports why", async () => {
  const before = taken.length;

  const problem = await send(`${server.url}x`, { name: "gone", sealed: "", sealedBy: "" });

  expect(problem).toBe("the secret gone cannot be opened");
  expect(taken).toHaveLength(before);
});

test("redirects are not followed, and no other host is contacted", async () => {
  const before = taken.length;

  expect(await send(`${server.url}moved`)).toBe("the webhook returned status 302");
  expect(await send("http://localhost:9/")).toContain("NL_NOTIFY_HOST=OTHERS,localhost");
  expect(taken.slice(before).map(({ path }) => path)).toEqual(["/moved"]);
});

test("the node's command gets the message on its standard input", async () => {
  expect(await send("command")).toBeNull();
});

test("mentions and Markdown links in a job's name stay text", async () => {
  const name = "@channel [bill](https://example.com) [3]x";

  await send(`${server.url}x`, null, name);

  const { text, jobs } = JSON.parse(taken.at(-1)?.body ?? "");
  expect(text).toStartWith("dev: @\u200bchannel [bill]\u200b(https://example.com) [3]x (");
  expect(jobs).toMatchObject([{ name }]);
});

test.each([
  ["status=400", true, 0],
  ["status=404", true, 0],
  ["status=408", false, 0],
  ["status=429", false, 0],
  ["status=500", false, 0],
  ["status=429&retry-after=120", false, 120_000],
  ["status=403&retry-after=7", false, 7_000],
  ["status=503&retry-after=Thu, 01 Jan 1970 00:01:01 GMT", false, 60_000],
  ["status=429&retry-after=-5", false, 0],
])("a response with %s: permanent %p, retry after %d ms", async (query, isPermanent, millis) => {
  const error = await deliver(sampleMessage(`${server.url}?${query}`));

  expect(error).toMatchObject({ isPermanent, retryAfterMillis: millis });
});

test("Discord is paused for at most a minute, whatever the unit of its header", async () => {
  const to = `${server.url}?status=429&retry-after=42000`;

  const error = await deliver(sampleMessage(to, { format: "discord" }));

  expect(error).toMatchObject({ isPermanent: false, retryAfterMillis: 60_000 });
});

const sealed = (name: string) => ({ name, sealed: "ciphertext", sealedBy: "" });

test.each([...NOTIFICATION_FORMATS])("the format %s masks a job's secrets", async (format) => {
  const text = "key of db";
  const element = { ...sampleJob({ detail: text }), index: 0, item: text };
  const job = sampleJob({ detail: text, parameters: { text }, secrets: [sealed("db")] });
  const { secrets: _, ...failed } = element;
  const jobs = [{ ...job, failedElements: [failed] }];

  await deliver(sampleMessage(`${server.url}x`, { format, stderr: 1, jobs }));

  expect(taken.at(-1)?.body).toContain("denied: ***");
  expect(taken.at(-1)?.body).not.toMatch(/key of|ciphertext/);
});

test.each([
  hereNote("resumed", ["payroll.csv"], 1),
  "artifacts: 1 skipped: payroll.csv: over the limit of 10000 files",
  'inputs: the link "payroll.csv" leads out of $NL_INPUTS',
])("a message omits the file name that a node without reports has put in %j", async (detail) => {
  const { secrets: _, ...element } = { ...sampleJob({ detail }), index: 0, item: null };
  const jobs = [sampleJob({ detail, failedElements: [element] })];

  await deliver(sampleMessage(`${server.url}x`, { jobs }));

  expect(taken.at(-1)?.body).toContain(detail.slice(0, 16));
  expect(taken.at(-1)?.body).not.toContain("payroll");
});

test.each([
  ["cannot be decrypted", [sealed("db"), sealed("gone")]],
  ["has changed", null],
])("output and details are left out if a secret %s", async (_, secrets) => {
  const jobs = [sampleJob({ detail: "key of db", secrets })];

  expect(await deliver(sampleMessage(`${server.url}x`, { stderr: 1, jobs }))).toBeNull();

  expect(JSON.parse(taken.at(-1)?.body ?? "").jobs).toMatchObject([{ stderr: null, detail: "" }]);
});

test("a job's text is left out once the secrets of a message exceed the budget", async () => {
  const names = [["db", "large1"], ["db", "large1"], ["large2", "large3", "large4", "db"], []];
  const jobs = names.map((own, at) => {
    const text = { detail: "key of db", parameters: { text: "key of db" } };
    return sampleJob({ id: `job${at}` as JobId, ...text, secrets: own.map(sealed) });
  });

  expect(await deliver(sampleMessage(`${server.url}x`, { stderr: 1, jobs }))).toBeNull();

  expect(JSON.parse(taken.at(-1)?.body ?? "").jobs).toMatchObject([
    { stderr: "denied: ***", detail: "***" },
    { stderr: "denied: ***", detail: "***" },
    { stderr: null, detail: "", parameters: { text: "" } },
    { stderr: "denied: key of db", detail: "key of db" },
  ]);
});

test.each([
  [`http://localhost:${server.port}/x`, "does not allow webhooks to the host in secret url"],
  ["command", "must contain one http or https URL"],
])("a secret that was changed is checked again at delivery (%#)", async (sealed, problem) => {
  const urlSecret = { name: "url", sealed, sealedBy: "" };

  const error = await deliver(sampleMessage("secret:url", { urlSecret }));

  expect(error?.problem).toContain(problem);
  expect(error?.problem).not.toContain("localhost");
});
