import { expect, test } from "bun:test";
import type { MailSettings } from "../model/notifications/notification-settings.ts";
import { sendMail } from "./send-mail.ts";
import { startMailServer } from "./testing/mail-server.ts";

const LOGIN = { user: "nl", passwordFile: import.meta.path };

type Change = Partial<MailSettings> & { to?: string; line?: string; timeoutMillis?: number };

function send({ port }: { readonly port: number }, change: Change = {}) {
  const { to = "ann@example.com", line = "dev: a failed", timeoutMillis = 60_000 } = change;
  const server = { host: "127.0.0.1", port, hasImplicitTls: false, login: null };
  const settings = { ...server, from: "nl@example.com", domains: [], ...change };
  const summary = { lines: [line], excerpt: "a <b> *c*\n.\nQUIT", url: "https://nl/jobs" };
  return sendMail(summary, { to, settings, timeoutMillis });
}

test("line breaks in a job's name add no header or recipient, and output stays text", async () => {
  await using server = await startMailServer();

  expect(await send(server, { line: "größe\r\nBcc: eve@example.org\r\n.\r\nfailed" })).toBe(250);

  const subject = "größe Bcc: eve@example.org . failed";
  const text = `${subject}\n\na <b> *c*\n.\nQUIT\n\nhttps://nl/jobs\n`;
  expect(server.received).toMatchObject([
    { subject, text, recipients: ["ann@example.com"], isEncrypted: true },
  ]);
  expect(server.received[0]?.bcc).toBeUndefined();
});

test.each([
  [451, false],
  [550, true],
])("status %d is reported without the server's text; permanent: %p", async (code, isPermanent) => {
  await using server = await startMailServer();

  expect(await send(server, { to: `${code}@example.com` })).toMatchObject({
    problem: `the mail server rejected the recipient with status ${code}`,
    isPermanent,
  });
});

test("a message is kept if the server requires a login that is not set", async () => {
  await using server = await startMailServer({ login: "nl:x" });

  expect(await send(server)).toMatchObject({
    problem: "the mail server rejected the sender with status 530",
    isPermanent: false,
  });
});

test.each([
  ["without STARTTLS", { disabledCommands: ["STARTTLS"] }, /rejected STARTTLS/],
  ["with an untrusted certificate", {}, /certificate/],
])("the password is not sent to a server %s", async (_, options, problem) => {
  await using server = await startMailServer({ ...options, allowInsecureAuth: true });

  const error = await send(server, { login: LOGIN });

  expect(error).toMatchObject({ problem: expect.stringMatching(problem), isPermanent: false });
  expect([...server.logins, ...server.received]).toEqual([]);
});

test("smtps starts with TLS", async () => {
  await using server = await startMailServer({ secure: true });

  expect(await send(server, { hasImplicitTls: true })).toBe(250);
});

test("a server that is silent or down is a temporary failure", async () => {
  const server = await startMailServer({ onConnect: () => {} });

  const silent = await send(server, { timeoutMillis: 50 });
  await server.stop();

  expect([silent, await send(server)]).toMatchObject([
    { problem: "the mail server timed out", isPermanent: false },
    { problem: expect.stringContaining("ECONNREFUSED"), isPermanent: false },
  ]);
});
