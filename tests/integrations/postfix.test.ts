import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import type { MailSettings } from "../../engine/model/notifications/notification-settings.ts";
import { sendMail } from "../../engine/notifications/send-mail.ts";
import { Lab } from "../cluster/harness/lab.ts";
import { LocalCluster } from "../cluster/harness/local-cluster.ts";
import { until } from "../cluster/harness/until.ts";
import { isMissing } from "../support/requirements.ts";
import { type Postfix, startPostfix } from "./postfix.ts";

const REJECTED_SENDER = { smtpd_sender_restrictions: "reject" };
/** Loopback in a form that nl treats as another machine. */
const REMOTE = "::ffff:7f00:1";

let postfix: Postfix;

function send(change: Partial<MailSettings> & { to?: string; timeoutMillis?: number } = {}) {
  const { to = "ann@example.com", timeoutMillis = 60_000 } = change;
  const server = { host: "127.0.0.1", port: postfix.port, tls: "starttls", helo: null } as const;
  const settings = { ...server, login: null, from: "nl@example.com", domains: [], ...change };
  return sendMail({ subject: "test", text: "line\n".repeat(999) }, { to, settings, timeoutMillis });
}

const problem = (text: string) => ({ problem: expect.stringContaining(text), isPermanent: false });

describe.skipIf(isMissing("postfix", "root"))("Postfix", () => {
  const lab = new Lab();
  beforeAll(async () => {
    postfix = await startPostfix();
  });
  afterAll(() => Promise.all([lab.close(), postfix.stop()]));

  test.each([
    ["Sender address rejected", "554 5.7.1", REJECTED_SENDER, {}],
    ["Client host rejected", "554 5.7.1", { smtpd_client_restrictions: "reject" }, {}],
    ["Relay access denied", "554 5.7.1", {}, { to: "ann@example.org" }],
    ["User unknown", "550 5.1.1", {}, { to: "bob@example.com" }],
    ["need fully-qualified hostname", "504 5.5.2", {}, { helo: "build1" }],
    ["Try again later", "450 4.3.2", { smtpd_recipient_restrictions: "defer" }, {}],
    ["Must issue a STARTTLS", "530 5.7.0", { smtpd_tls_security_level: "encrypt" }, { tls: "off" }],
  ] as const)("its reply %j is quoted and retried", async (text, status, settings, change) => {
    postfix.configure(settings);

    expect(await send(change)).toMatchObject({
      ...problem(`rejected the email with status ${status}`),
      reply: expect.stringContaining(text),
      isAboutContent: false,
    });
  });

  test("a message that is too large is retried by itself", async () => {
    postfix.configure({ message_size_limit: "2000" });

    expect(await send()).toMatchObject({ ...problem("552 5.3.4"), isAboutContent: true });
  });

  test("a relay without TLS is used only with tls=off", async () => {
    postfix.configure();

    expect(await send({ host: REMOTE })).toMatchObject(problem("see tls=off"));
    expect(await send({ host: REMOTE, tls: "off" })).toBe(250);
  });

  test("a swapped scheme gets a hint", async () => {
    postfix.configure();

    expect(await send({ port: postfix.tlsPort, tls: "implicit" })).toBe(250);
    expect(await send({ tls: "implicit" })).toMatchObject(problem("use smtp://"));
    const plain = await send({ port: postfix.tlsPort, timeoutMillis: 1_000 });
    expect(plain).toMatchObject(problem("use smtps://"));
  });

  test("an admin reads why failures are not reported, and they arrive after the correction", async () => {
    postfix.configure(REJECTED_SENDER);
    const cluster = await LocalCluster.allocate(lab, "dev");
    const nl = (line: string, env = {}) => cluster.nl(line.split(" "), { env });
    await nl(`up --nodes 1 --driver plain --port-base ${cluster.portBase}`, {
      NL_NOTIFY_SMTP: `smtp://127.0.0.1:${postfix.port}?tls=off`,
      NL_NOTIFY_FROM: "nl@example.com",
      NL_NOTIFY_DOMAIN: "example.com",
    });
    const failing = (name: string) => ({
      every: "24h",
      driver: "auto",
      run: `echo no ${name}; exit 1`,
    });
    const schedules = {
      a: failing("a"),
      b: failing("b"),
      quiet: { ...failing("c"), notify: "none" },
    };
    writeFileSync(lab.path("all.yaml"), JSON.stringify({ schedules }));
    await nl("notify default mailto:bob@example.com mailto:ann@example.com --output-lines 5");
    await nl("apply -f all.yaml");
    await nl("certs issue --user bea --role submitter --out bea");
    const keys = "--ca-cert bea/ca.pem --cert bea/client.pem --key bea/client-key.pem";
    const asUser = `--addr ${cluster.addresses.join()} ${keys}`;

    for (const name of ["quiet", "a", "b"]) await nl(`schedule run ${name}`);
    await until("the status has the reply", async () => {
      const { stdout, stderr } = await nl("status");
      return /its reply: 554 5.7.1 .* Sender address rejected/.exec(stdout + stderr);
    });
    const tested = await nl("notify test mailto:ann@example.com");
    const byUser = [
      await nl(`status ${asUser}`),
      await nl(`notify test mailto:ann@example.com ${asUser}`),
    ];
    postfix.configure();
    const mails = await until("both failures arrive", async () => {
      const reports = (await postfix.inbox()).filter(({ subject }) => subject !== "test");
      return reports.length >= 2 ? reports : null;
    });

    expect(tested.stderr).toContain("Sender address rejected");
    for (const { stdout, stderr } of byUser) {
      expect(stdout + stderr).toContain("with status 554 5.7.1");
      expect(stdout + stderr).not.toContain("Sender address");
    }
    expect(mails.map(({ subject, text }) => `${subject}\n${text}`).sort()).toEqual([
      expect.stringMatching(/^dev: a [\d-]{10}: failed: exit code 1\n.*\nno a\n/s),
      expect.stringMatching(/^dev: b [\d-]{10}: failed: exit code 1\n.*\nno b\n/s),
    ]);
  });
});
