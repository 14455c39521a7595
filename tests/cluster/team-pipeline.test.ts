import { afterAll, expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { startMailServer } from "../../engine/notifications/testing/mail-server.ts";
import { isMissing } from "../support/requirements.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { MANUAL, runSteps, shellEnv, stepsIn, stepsOf } from "./harness/manual-page.ts";
import { until } from "./harness/until.ts";

/** Continues the page: CI deploys a typing error, and Bea repairs the day as the team. */
const REPAIR = `\`\`\`console
$ ci() { nl --cert ci-data/client.pem --key ci-data/client-key.pem "$@"; }
$ nl certs issue --user bea --role submitter --out bea
$ nl team set data --members bea,ci
$ nl --cert bea/client.pem --key bea/client-key.pem team use data
$ export NL_CONTEXT=data
$ printf %s "$CHAT_URL" | nl secret set chat-url
$ nl notify default secret:chat-url mailto:data@example.com --output-lines 20
$ nl notify test secret:chat-url
$ echo 'ehco loaded' >>src/load.sh && ci apply -f reports.yaml
$ ci schedule backfill sales --from 2026-03-01 --to 2026-03-01 --wait || echo "exit $?"
exit 1
$ nl debug sales --date 2026-03-01 -- sh -c 'sed s/ehco/echo/ load.sh | sh'
loaded
$ sed -i s/ehco/echo/ src/load.sh && ci apply -f reports.yaml
$ nl rerun sales --date 2026-03-01 --failed --current --wait
$ nl logs sales --date 2026-03-01
loaded
$ sed -i s/sales/orders/ reports.yaml && ci apply -f reports.yaml --prune --yes
2 changed
\`\`\``;

const lab = new Lab();
afterAll(() => lab.close());

test.skipIf(isMissing("sandbox"))(
  "submitters follow nl help projects: a failure reaches mail and chat, and a colleague repairs the day",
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
    const cwd = lab.path("repository");
    mkdirSync(cwd);
    const steps = [...stepsOf(`${MANUAL}/projects.md`), ...stepsIn(REPAIR)];

    const output = await runSteps(steps, { cwd, env });

    const hasOutput = (text = ""): boolean => text.includes("loading 2026-03-01");
    await until("the chat has the failure", async () => messages.some(hasOutput));
    await until("the email has arrived", async () =>
      mail.received.some(({ text }) => hasOutput(text)),
    );
    expect(mail.received[0]?.recipients).toEqual(["data@example.com"]);
    expect(output).not.toContain("private-path");
  },
);
