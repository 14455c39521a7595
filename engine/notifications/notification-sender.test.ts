import { afterAll, expect, test } from "bun:test";
import { createHmac } from "node:crypto";
import { err, ok } from "../lib/result.ts";
import type { UnixMillis } from "../model/ids.ts";
import type { Message } from "../platform/notifier.ts";
import { NotificationSender } from "./notification-sender.ts";

type Taken = { readonly headers: Headers; readonly body: string; readonly path: string };
const taken: Taken[] = [];
const server = Bun.serve({
  port: 0,
  hostname: "127.0.0.1",
  async fetch(request) {
    const { pathname: path } = new URL(request.url);
    taken.push({ headers: request.headers, body: await request.text(), path });
    if (path === "/moved") return Response.redirect("/elsewhere");
    return new Response("", { status: path === "/full" ? 503 : 204 });
  },
});
afterAll(() => server.stop(true));

const sender = new NotificationSender({
  settings: () => ({ hosts: ["127.0.0.1"], command: "test $(wc -c) -gt 50" }),
  open: async ({ name }) =>
    name === "gone" ? err("the secret gone cannot be opened") : ok(Buffer.from(`key of ${name}`)),
  now: () => 1_000 as UnixMillis,
});

const tell = (
  to: string,
  secret: Message["secret"] = null,
  name = "nightly <!all>",
): Promise<string | null> => {
  const job = {
    id: "0123456789ab",
    name,
    state: "failed",
    reason: "exit-code",
    by: "user/alice",
    exitCode: 1,
    node: "n1",
    detail: "",
    submittedAt: 0 as UnixMillis,
    finishedAt: null,
  };
  return new Promise((done) => sender.send({ to, secret, cluster: "dev", jobs: [job] }, done));
};

test("a notification lists the finished jobs and is signed with a secret", async () => {
  const secret = { name: "hook", sealed: "", sealedBy: "" };

  expect(await tell(`${server.url}x`, secret)).toBeNull();

  const { headers, body } = taken.at(-1) ?? { headers: new Headers(), body: "" };
  expect(JSON.parse(body)).toMatchObject({
    event: "jobs.ended",
    text: "dev: nightly '!all' (0123456789ab) failed: exit code 1",
    jobs: [{ name: "nightly <!all>", submittedAt: "1970-01-01T00:00:00.000Z" }],
  });
  const digest = createHmac("sha256", "key of hook").update(`1000.${body}`).digest("hex");
  expect(headers.get("nl-signature")).toBe(`sha256=${digest}`);
});

test("a failed delivery is reported without the URL", async () => {
  expect(await tell(`${server.url}full`)).toBe("the webhook returned status 503");
  expect(await tell("http://127.0.0.1:1/secret-token")).toMatch(/^cannot connect to the webhook/);
});

test("a notification that cannot be signed is not sent, and reports why", async () => {
  const before = taken.length;

  const problem = await tell(`${server.url}x`, { name: "gone", sealed: "", sealedBy: "" });

  expect(problem).toBe("the secret gone cannot be opened");
  expect(taken).toHaveLength(before);
});

test("redirects are not followed, and no other host is contacted", async () => {
  const before = taken.length;

  expect(await tell(`${server.url}moved`)).toBe("the webhook returned status 302");
  expect(await tell("http://localhost:9/")).toContain("NL_NOTIFY_HOST=localhost");
  expect(taken.slice(before).map(({ path }) => path)).toEqual(["/moved"]);
});

test("the node's command gets the message on its standard input", async () => {
  expect(await tell("command")).toBeNull();
});

test("mentions and Markdown links in a job's name stay text", async () => {
  const name = "@channel [bill](https://example.com) [3]x";

  await tell(`${server.url}x`, null, name);

  const { text, jobs } = JSON.parse(taken.at(-1)?.body ?? "");
  expect(text).toStartWith("dev: @\u200bchannel [bill]\u200b(https://example.com) [3]x (");
  expect(jobs).toMatchObject([{ name }]);
});
