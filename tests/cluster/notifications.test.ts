import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, writeFileSync } from "node:fs";
import { value } from "../../engine/api/testing/live-cluster.ts";
import { startChatReceiver } from "../../engine/notifications/testing/chat-receiver.ts";
import { startMailServer } from "../../engine/notifications/testing/mail-server.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { until } from "./harness/until.ts";

const lab = new Lab();
const chat = startChatReceiver();
const mail = await startMailServer({ login: "nl:swordfish" });
afterAll(() => Promise.all([lab.close(), chat.stop(), mail.stop()]));

let cluster: LocalCluster;

const nl = (line: string) => cluster.nl(line.split(" "));

const PIPELINE = `schedules:
  etl:
    every: 24h
    parameters: [{name: region, default: eu}]
    notify: {to: "${chat.url}discord", format: discord, stderr: 2}
    jobs:
      part:
        run: 'echo out; printf "one\\ntwo\\nno table $NL_ARRAY_ITEM\\n" >&2; [ $NL_ARRAY_ITEM != b ]'
        array: {items: [a, b, c]}
      stats: {run: exit 1, allow_failure: true}
      merge: {run: "true", after: part}
    finally:
      cleanup: {run: sleep 3}
`;

beforeAll(async () => {
  cluster = await LocalCluster.allocate(lab, "dev");
  writeFileSync(lab.path("node.yaml"), "notify-host: [hooks.example.com]\n");
  const up = ["up", "--nodes", "1", "--driver", "plain", "--port-base", `${cluster.portBase}`];
  // A receiver on loopback must be reached directly; nothing listens on the proxy's port.
  const proxy = `http://127.0.0.1:${cluster.portBase + 9}`;
  const env = {
    NL_CONFIG: lab.path("node.yaml"),
    NL_NOTIFY_COMMAND: "echo no relay >&2; exit 3",
    HTTP_PROXY: proxy,
    NL_NOTIFY_SMTP: mail.url,
    NL_NOTIFY_SMTP_USER: "nl",
    NL_NOTIFY_SMTP_PASSWORD_FILE: lab.path("password"),
    NL_NOTIFY_FROM: "nl@example.com",
    NL_NOTIFY_DOMAIN: "example.com",
    NODE_EXTRA_CA_CERTS: lab.path("mail-ca.pem"),
  };
  writeFileSync(env.NODE_EXTRA_CA_CERTS, mail.caPem);
  expect((await cluster.nl(up, { env })).code).toBe(0);
});

test("a host is rejected until a reload allows it", async () => {
  const line = `notify test ${chat.url}teams --format teams`;
  expect((await nl(line)).stderr).toContain("does not allow webhooks to 127.0.0.1");
  expect(chat.displayed).toEqual([]);

  const settings = "notify-host: [127.0.0.1]\ndashboard-url: https://nl.example.com/\n";
  writeFileSync(lab.path("node.yaml"), settings);
  await nl("config reload");

  expect(await nl(line)).toMatchObject({ code: 0, stdout: expect.stringMatching(/ 200\n$/) });
  expect(chat.displayed.splice(0)).toEqual([
    "dev: this is a test notification from nl\nhttps://nl.example.com/",
  ]);
});

test("a test that the receiver rejects fails with the status", async () => {
  const { code, stderr } = await nl(`notify test ${chat.url}discord`);

  expect(code).not.toBe(0);
  expect(stderr).toContain("the webhook returned status 400");
});

test("a test of a failing command shows its standard error to an admin", async () => {
  const { stderr } = await nl("notify test command");

  expect(stderr).toContain("the notification command exited with code 3");
  expect(stderr).toContain("its standard error: no relay");
});

test("a failed partition of a scheduled pipeline is reported in one message", async () => {
  writeFileSync(lab.path("etl.yaml"), PIPELINE);
  expect(await nl("apply -f etl.yaml")).toMatchObject({ code: 0 });

  await nl("schedule run etl -p region=us");
  const text = await until("a message arrives", () => chat.displayed[0] ?? null);

  expect(text.replaceAll(/\b[0-9a-z]{12}\b/g, "ID").split("\n")).toEqual([
    expect.stringMatching(/^dev: etl [\d-]{10}: part \(ID\) failed: 1 failed of 3$/),
    "element 1 (b) failed: exit code 1",
    expect.stringMatching(/^schedule: etl, scheduled for \d{4}-/),
    "flow: etl (ID) failed; step: part",
    "parameters: region=us",
    "stderr of part (ID):",
    "```",
    "two",
    "no table b",
    "```",
    "https://nl.example.com/flows/ID",
  ]);
});

test("a revoked webhook shows in the status and the metrics, without its path", async () => {
  writeFileSync(lab.path("job.yaml"), `run: exit 1\nnotify: ${chat.url}revoked-token\n`);

  await nl("submit -f job.yaml");
  const warning = await until("the status has a warning", async () => {
    return /a notification of .*/.exec((await nl("status")).stderr)?.[0] ?? null;
  });

  expect(warning).toEndWith("the webhook returned status 404; 1 dropped");
  expect(warning).not.toContain("revoked-token");
  const { webAddress } = value(await cluster.client().getStatus());
  const metrics = await (await fetch(`${webAddress}/metrics`)).text();
  expect(metrics).toContain("nl_notification_receivers_failing 1\n");
  expect(metrics).toContain('nl_notification_deliveries_total{result="delivered"} 1\n');
  expect(metrics).toContain('nl_notification_deliveries_total{result="dropped"} 1\n');
});

test("secrets are masked, and output is left out after a secret has changed", async () => {
  const excerpt = async (run: string, whileRunning = async () => {}) => {
    const notify = { to: `${chat.url}mattermost`, stderr: 2 };
    const job = { run: `${run}; exit 1`, secrets: ["token:TOKEN"], notify };
    writeFileSync(lab.path("secret.yaml"), JSON.stringify(job));
    chat.displayed.length = 0;
    expect(await nl("submit -f secret.yaml")).toMatchObject({ code: 0 });
    await whileRunning();
    return (await until("a message arrives", () => chat.displayed[0] ?? null)).split("```")[1];
  };
  const setSecret = async (stdin: string) => {
    expect(await cluster.nl(["secret", "set", "token"], { stdin })).toMatchObject({ code: 0 });
  };
  const [started, changed] = [lab.path("started"), lab.path("changed")];
  await setSecret("swordfish");

  // The last mebibyte of the output starts within the first value.
  const cut = await excerpt(
    `{ echo $TOKEN; head -c ${2 ** 20 - 21} /dev/zero | tr '\\0' ' '; printf '\\ris %s\\n' $TOKEN; } >&2`,
  );
  const stale = await excerpt(
    `echo $TOKEN >&2; touch ${started}; until [ -e ${changed} ]; do sleep 0.1; done`,
    async () => {
      await until("the job runs", () => existsSync(started) || null);
      await setSecret("another");
      writeFileSync(changed, "");
    },
  );

  expect(cut).toBe("\n…***\nis ***\n");
  expect(stale).toBeUndefined();
});

test("a schedule reports a repeated failure once, with its output, and then its recovery", async () => {
  const sync = {
    every: "24h",
    driver: "auto",
    run: `cat ${lab.path("input")}`,
    alert: { failing: true },
    notify: { to: `${chat.url}mattermost`, stderr: 1 },
  };
  writeFileSync(lab.path("sync.yaml"), JSON.stringify({ schedules: { sync } }));
  expect(await nl("apply -f sync.yaml")).toMatchObject({ code: 0 });
  const run = async () => nl(`wait ${(await nl("schedule run sync")).stdout.trim()}`);
  chat.displayed.length = 0;

  await run();
  await run();
  writeFileSync(lab.path("input"), "");
  await run();
  await until("the recovery arrives", () => chat.displayed.join().includes("resolved") || null);

  const text = chat.displayed.join("\n");
  expect(text.match(/\w+ \(failing\)/g)).toEqual(["alert (failing)", "resolved (failing)"]);
  expect(text.match(/failed: exit code 1/g)).toHaveLength(1);
  expect(text).toContain("cat: ");
});

test("email needs the right password and an allowed domain", async () => {
  writeFileSync(lab.path("password"), "wrong\n");
  const wrong = await nl("notify test mailto:ann@example.com");
  writeFileSync(lab.path("password"), "swordfish\n");
  const foreign = await nl("notify test mailto:ann@badexample.com");
  const right = await nl("notify test mailto:ann@example.com");

  expect(wrong.stderr).toContain("rejected the user name or password with status 535");
  expect(wrong.stderr).toContain("its reply: 535 private text");
  expect(foreign.stderr).toContain("does not allow email to badexample.com");
  expect(right.stdout).toMatch(/delivered +email +n\d +250/);
  expect(mail.received.splice(0)).toMatchObject([{ isEncrypted: true }]);
});

test("default receivers get a mail and a chat message with standard output, and the URL stays secret", async () => {
  const jobs = { check: { run: "echo 1 test failed; exit 1" }, load: { run: "true" } };
  const schedules = { dbt: { every: "24h", jobs } };
  writeFileSync(lab.path("dbt.yaml"), JSON.stringify({ schedules }));
  await nl("apply -f dbt.yaml");
  await cluster.nl(["secret", "set", "chat"], { stdin: `${chat.url}slack?hidden-token\n` });
  const receivers = "secret:chat mailto:data@example.com --format slack --output-lines 5";
  expect(await nl(`notify default ${receivers}`)).toMatchObject({ code: 0 });
  chat.displayed.length = 0;

  await nl("schedule run dbt");
  const text = await until("a message arrives", () => chat.displayed[0] ?? null);
  const email = await until("a mail arrives", () => mail.received[0] ?? null);

  expect(text).toContain("\n1 test failed\n");
  expect(email.text).toContain("\n1 test failed\n");
  expect(email.subject).toMatch(/^dev: dbt [\d-]{10}: check failed: exit code 1$/);
  const filesWith = (word: string) => Bun.$`grep -rls ${word} ${lab.path("")}`.nothrow().text();
  expect(await filesWith("secret:chat")).not.toBe("");
  expect(await filesWith("hidden-token")).toBe("");
  expect((await nl("secret rm chat")).stderr).toContain("still used by a default receiver");
});

test("an import converts each MAILTO that the cluster can deliver to, and reports the others", async () => {
  const values = ["a@example.com, b@example.com", '""', "a@example.com,a@example.org"];
  const stdin = values.map((value, i) => `MAILTO=${value}\n@daily ./job${i}\n`).join("");

  const { stdout, stderr } = await cluster.nl("schedule import -o json -".split(" "), { stdin });

  const schedules = Object.values<{ notify?: unknown }>(JSON.parse(stdout).schedules);
  expect(schedules.map(({ notify }) => notify)).toEqual([
    ["a", "b"].map((user) => ({ to: `mailto:${user}@example.com`, output: 50 })),
    "none",
    undefined,
  ]);
  expect(stderr.match(/line \d(?=: MAILTO.* is ignored)/g)).toEqual(["line 5"]);
});
