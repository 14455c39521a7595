import { expect, spyOn, test } from "bun:test";
import dns from "node:dns";
import { Socket } from "node:net";
import type { MailSettings } from "../model/notifications/notification-settings.ts";
import { mailError } from "./mail-error.ts";
import { mailOf } from "./mail-text.ts";
import { greetingName, sendMail } from "./send-mail.ts";
import { createCertificates, startMailServer } from "./testing/mail-server.ts";
import { sampleJob, sampleMessage } from "./testing/sample-message.ts";

const LOGIN = { user: "nl", passwordFile: import.meta.path };

type Change = Partial<MailSettings> & {
  to?: string;
  name?: string;
  timeoutMillis?: number;
  ca?: string[];
};

function send({ port }: { readonly port: number }, change: Change = {}) {
  const { to = "ann@example.com", name = "a", timeoutMillis = 60_000 } = change;
  const server = { host: "127.0.0.1", port, tls: "starttls", helo: null, login: null } as const;
  const settings = { ...server, from: "nl@example.com", domains: [], ...change };
  const mail = mailOf({
    ...sampleMessage(to, { jobs: [sampleJob({ id: "1", name })] }),
    dashboard: "https://nl",
    excerptByJob: new Map([["1", "a <b> *c*\n.\nQUIT"]]),
    changesByJob: new Map(),
  });
  return sendMail(mail, { to, settings, timeoutMillis, ca: change.ca });
}

test("a server under a private CA is trusted only with that CA", async () => {
  await using server = await startMailServer({
    onAuth: (_, __, done) => done(null, { user: "nl" }),
  });
  const other = (await createCertificates()).caPem;

  const rejected = await send(server, { login: LOGIN, ca: [other] });

  expect(rejected).toMatchObject({ problem: expect.stringContaining("notify-ca") });
  expect(await send(server, { login: LOGIN, ca: [other, server.caPem] })).toBe(250);
  expect(server.received).toHaveLength(1);
});

test("the server's name is resolved by the system, and never by a DNS query of its own", async () => {
  await using server = await startMailServer();
  using query = spyOn(dns.Resolver.prototype, "resolve4");

  expect(await send(server, { host: "localhost" })).toBe(250);

  expect(query).not.toHaveBeenCalled();
});

test("a name with two addresses reports the error of each", async () => {
  const server = await startMailServer();
  await server.stop();
  const addresses = ["127.0.0.1", "127.0.0.2"].map((address) => ({ address, family: 4 }));
  const lookup = (_host: string, _options: object, done: (...result: unknown[]) => void): void =>
    done(null, addresses);
  using _lookup = spyOn(dns, "lookup").mockImplementation(lookup as never);

  expect(await send(server, { host: "localhost" })).toMatchObject({
    problem: expect.stringMatching(/ECONNREFUSED 127.0.0.1.*ECONNREFUSED 127.0.0.2/),
  });
});

test("a name's next address is tried, and a slow one has time for a lost packet", async () => {
  await using server = await startMailServer();
  const addresses = ["127.0.0.2", "127.0.0.1"].map((address) => ({ address, family: 4 }));
  const lookup = (_host: string, _options: object, done: (...result: unknown[]) => void): void =>
    done(null, addresses);
  using _lookup = spyOn(dns, "lookup").mockImplementation(lookup as never);
  using connect = spyOn(Socket.prototype, "connect");

  expect(await send(server, { host: "localhost" })).toBe(250);

  // A real delay would take seconds. Linux repeats a lost request after 1 s and after 3 s.
  const [options] = connect.mock.calls.flat(2) as unknown as {
    autoSelectFamilyAttemptTimeout?: number;
  }[];
  expect(options?.autoSelectFamilyAttemptTimeout).toBeGreaterThan(3_000);
});

test("line breaks in a job's name add no header or recipient, and output stays text", async () => {
  await using server = await startMailServer();

  expect(await send(server, { name: "größe\r\nBcc: eve@example.org\r\n." })).toBe(250);

  const name = "größe Bcc: eve@example.org .";
  const subject = `dev: ${name} 1970-01-01: failed: exit code 1`;
  const output = `stderr of ${name} (1):\na <b> *c*\n.\nQUIT`;
  const text = `dev: ${name} (1) failed: exit code 1\n\n${output}\n\nhttps://nl/jobs/1\n`;
  expect(server.received).toMatchObject([
    { subject, text, recipients: ["ann@example.com"], isEncrypted: true },
  ]);
  expect(server.received[0]?.bcc).toBeUndefined();
});

test.each([451, 550])("status %d is retried, and the server's text is kept apart", async (code) => {
  await using server = await startMailServer();

  expect(await send(server, { to: `${code}@example.com` })).toMatchObject({
    problem: `the mail server rejected the email with status ${code}`,
    reply: `${code} private text of the server`,
    isPermanent: false,
  });
});

test("a message is kept if the server requires a login that is not set", async () => {
  await using server = await startMailServer({ login: "nl:x" });

  expect(await send(server)).toMatchObject({
    problem: "the mail server rejected the email with status 530",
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

  expect(await send(server, { tls: "implicit" })).toBe(250);
});

test("a server that is silent or down is a temporary failure", async () => {
  const server = await startMailServer({ onConnect: () => {} });

  const silent = await send(server, { timeoutMillis: 500 });
  await server.stop();

  expect([silent, await send(server)]).toMatchObject([
    { problem: expect.stringContaining("sent no greeting"), isPermanent: false },
    { problem: expect.stringContaining("ECONNREFUSED"), isPermanent: false },
  ]);
});

test("tls=off sends plain text, also to a server that offers STARTTLS", async () => {
  await using server = await startMailServer();

  expect(await send(server, { tls: "off" })).toBe(250);

  expect(server.received).toMatchObject([{ isEncrypted: false }]);
});

test("a reply is one line of text, without the password", () => {
  const response = `535-5.7.8 \u001b[2Jwrong: swordfish\n535 5.7.8 ${btoa("\0nl\0swordfish")}`;
  const error = Object.assign(new Error(), { response, responseCode: 535, command: "AUTH PLAIN" });
  const auth = { user: "nl", pass: "swordfish" };

  expect(mailError(error, { tls: "starttls", auth, isSilent: false })).toMatchObject({
    problem: "the mail server rejected the user name or password with status 535 5.7.8",
    reply: "535-5.7.8 ␛[2Jwrong: *** 535 5.7.8 ***",
  });
});

test.each([
  ["n1.example.org", "nl@example.com", null, "n1.example.org"],
  ["build1", "nl@example.com", null, "example.com"],
  ["localhost.localdomain", "nl@example.com", null, "example.com"],
  ["ip-10-0-0-1.ec2.internal", "nl@example.com", null, "example.com"],
  ["10.0.0.1", "nl@example.com", null, "example.com"],
  ["build1", "nl@localhost", null, "build1"],
  ["n1.example.org", "nl@example.com", "nl.example.com", "nl.example.com"],
])("host %s with sender %s and setting %p greets as %s", (ownName, from, helo, expected) => {
  expect(greetingName({ helo, from }, ownName)).toBe(expected);
});

test("a timeout after the server has received the email does not blame the connection", async () => {
  const received = Promise.withResolvers<void>();
  await using server = await startMailServer({
    onData: (stream) => void stream.resume().on("end", received.resolve),
  });
  using timers = spyOn(globalThis, "setTimeout");

  const sending = send(server, { tls: "off", timeoutMillis: 54_321 });
  await received.promise;
  const [expire] = timers.mock.calls.find(([, millis]) => millis === 54_321) ?? [];
  (expire as (cause: string) => void)("timeout");

  expect(await sending).toMatchObject({ isUnconfirmed: true, isPermanent: false });
});

test("a timeout during the lookup of its name does not blame the mail server", async () => {
  await using server = await startMailServer();
  using _lookup = spyOn(dns, "lookup").mockImplementation((() => {}) as never);

  const result = await send(server, { host: "localhost", timeoutMillis: 1 });

  expect(result).toMatchObject({ problem: "the DNS lookup of the mail server timed out" });
});
