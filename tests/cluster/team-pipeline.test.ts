import { afterAll, expect, test } from "bun:test";
import { startMailServer } from "../../engine/notifications/testing/mail-server.ts";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { runPage, shellEnv } from "./harness/manual-page.ts";
import { until } from "./harness/until.ts";

const lab = new Lab();
afterAll(() => lab.close());

test.skipIf(isMissing("sandbox"))(
  "submitters follow nl help git: a failure reaches mail and chat, and a colleague repairs the day",
  async () => {
    const messages: string[] = [];
    await using mail = await startMailServer();
    using chat = Bun.serve({
      hostname: "127.0.0.1",
      port: 0,
      async fetch(request) {
        messages.push(await request.text());
        return new Response();
      },
    });
    const cluster = await LocalCluster.allocate(lab, "dev");
    const settings = {
      NL_NOTIFY_HOST: chat.url.host,
      NL_NOTIFY_SMTP: mail.url,
      NL_NOTIFY_FROM: "nl@example.com",
      NL_NOTIFY_DOMAIN: "example.com",
    };
    const up = `up --nodes 1 --driver process --port-base ${cluster.portBase}`;
    await cluster.nl(up.split(" "), { env: settings });
    const env = { ...shellEnv(lab, cluster), CHAT_URL: `${chat.url}private-path` };

    const output = await runPage("git.md", { lab, env });

    const hasOutput = (text = ""): boolean => text.includes("loading 2026-03-01");
    await until("the chat has the failure", async () => messages.some(hasOutput));
    await until("the email has arrived", async () =>
      mail.received.some(({ text }) => hasOutput(text)),
    );
    expect(mail.received[0]?.recipients).toEqual(["data@example.com"]);
    expect(output).not.toContain("private-path");
  },
);
