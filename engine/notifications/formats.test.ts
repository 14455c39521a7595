import { afterAll, describe, expect, test } from "bun:test";
import { err } from "../lib/result.ts";
import type { UnixMillis } from "../model/ids.ts";
import {
  formatOfTarget,
  NOTIFICATION_FORMATS,
} from "../model/notifications/notification-format.ts";
import type { DeliveryError, Message } from "../platform/notifier.ts";
import { bodyOf } from "./formats.ts";
import { NotificationSender } from "./notification-sender.ts";
import { startChatReceiver } from "./testing/chat-receiver.ts";
import { sampleJob, sampleMessage } from "./testing/sample-message.ts";

const receiver = startChatReceiver();
afterAll(() => receiver.stop());

const dashboard = "https://nl.example.com";

function send(message: Message, stderr = ""): Promise<DeliveryError | null> {
  const sender = new NotificationSender({
    mailOnNode: () => Promise.reject(new Error("no message is for a Unix account")),
    settings: () => ({ hosts: ["127.0.0.1"], command: null }),
    ownDashboard: () => dashboard,
    open: async () => err("there are no secrets"),
    readChanges: async () => new Map(),
    readExcerpt: async ({ jobId, lines }) =>
      stderr.replace("JOB", jobId).split("\n").slice(-lines).join("\n"),
    now: () => 0 as UnixMillis,
  });
  return new Promise((done) => sender.send(message, done));
}

const PARTITION = sampleJob({
  name: "part",
  reason: "elements",
  detail: "1 failed of 8",
  exitCode: null,
  scheduled: {
    schedule: "etl",
    at: Date.parse("2026-12-24T01:15:00Z") as UnixMillis,
    timezone: "Europe/Berlin",
  },
  flow: { id: "f00000000000", name: "etl", step: "part", timedOut: false },
  flowState: "failed",
  parameters: { region: "eu", table: "daily_sales" },
  failedElements: [
    { id: "e3", index: 3, item: "p3", reason: "exit-code", exitCode: 2, node: "n1", detail: "" },
  ],
});

const MARKUP =
  "@everyone <!channel> <@U1> <users/all> <at>Al</at> [a](https://x.example) *b* _c_ ~d~ `e` " +
  "||f|| :tada: &#64;all #general {{DATE(x)}}\n# title";
const ACTIVE = /@\w|<[^>]*>|\]\(|\*b\*|_c_|~d~|`e`|\|\||:tada:|&#64;|#general|\{\{|^# title/m;

describe.each(NOTIFICATION_FORMATS.filter((format) => format !== "json"))("%s", (format) => {
  const show = async (change: Partial<Message>, stderr = ""): Promise<string> => {
    const message = sampleMessage(`${receiver.url}${format}`, { format, ...change });
    expect(await send(message, stderr)).toBeNull();
    return receiver.displayed.at(-1) ?? "";
  };

  test("names the schedule, time, flow, step, element, parameters and cause", async () => {
    const text = await show({ jobs: [PARTITION], stderr: 5 }, "JOB: no such table");

    expect(text.split("\n").filter((line) => line !== "```")).toEqual([
      "dev: etl 2026-12-24: part (0123456789ab) failed: 1 failed of 8",
      "element 3 (p3) failed: exit code 2",
      "schedule: etl, scheduled for 2026-12-24T02:15:00+01:00",
      "flow: etl (f00000000000) failed; step: part",
      "parameters: region=eu, table=daily_sales",
      "stderr of part (e3):",
      "e3: no such table",
      `${dashboard}/flows/f00000000000`,
    ]);
  });

  test("includes no output unless the target specifies stderr", async () => {
    expect(await show({}, "password")).not.toContain("password");
  });

  test("names, parameters and details contain no mention or markup", async () => {
    const job = sampleJob({ name: MARKUP, detail: MARKUP, parameters: { p: MARKUP } });

    expect(await show({ jobs: [job] })).not.toMatch(ACTIVE);
  });

  test("output cannot end its code block or mention anyone", async () => {
    const text = await show({ stderr: 5 }, "```\n@everyone <!here> <users/all>");

    expect(text).not.toMatch(/@\w|<[^>]*>/);
    expect(text.split("```")).toHaveLength(format === "teams" ? 1 : 3);
  });

  test.each(["&", "語", "😀", '"', "a\n"])("a huge report of %j fits the limits", async (unit) => {
    const long = unit.repeat(5_000);
    const jobs = Array.from({ length: 100 }, (_, i) => sampleJob({ id: `${i}`, detail: long }));

    const text = await show({ jobs, stderr: 50 }, `${`${unit.repeat(90)}\n`.repeat(49)}the cause`);

    expect(text).toStartWith("dev: nightly (0) failed");
    expect(text).toContain("the cause");
    expect(text).toEndWith(`${dashboard}/jobs`);
    expect(text.isWellFormed()).toBe(true);
  });

  test("names the schedules of the jobs that it does not describe", async () => {
    const jobs = Array.from({ length: 12 }, (_, i) =>
      sampleJob({
        id: `${i}`,
        scheduled: { schedule: `etl${i}`, at: 0 as UnixMillis, timezone: "UTC" },
      }),
    );

    expect(await show({ jobs })).toContain("dev: and 2 more: etl10, etl11\n");
  });

  test("reports an alert", async () => {
    const since = 0 as UnixMillis;
    const alerts = [
      { schedule: "etl", kind: "missed", state: "firing", detail: "late", since, day: "" },
    ] as const;

    const text = await show({ event: "schedules.alerted", jobs: [], alerts });

    expect(text).toBe(`dev: schedule etl: alert (missed): late\n${dashboard}/schedules`);
  });
});

test.each(["discord", "teams", "google-chat"])("%s rejects the plain JSON", async (service) => {
  expect(await send(sampleMessage(`${receiver.url}${service}`))).toMatchObject({
    problem: "the webhook returned status 400",
  });
});

const jsonOf = (message: Message) =>
  JSON.parse(bodyOf({ ...message, dashboard, excerptByJob: new Map(), changesByJob: new Map() }));

test("the plain JSON keeps its released fields, and adds the context", () => {
  expect(jsonOf(sampleMessage("command", { jobs: [PARTITION] }))).toMatchObject({
    api: "v1",
    event: "jobs.ended",
    cluster: "dev",
    jobs: [
      {
        id: "0123456789ab",
        name: "part",
        state: "failed",
        reason: "elements",
        by: "user/alice",
        exitCode: null,
        node: "n1",
        detail: "1 failed of 8",
        submittedAt: "1970-01-01T00:00:00.000Z",
        finishedAt: null,
        schedule: "etl",
        scheduledAt: "2026-12-24T02:15:00+01:00",
        flow: { name: "etl", state: "failed" },
        step: "part",
        parameters: { region: "eu" },
        url: `${dashboard}/jobs/0123456789ab`,
      },
    ],
  });
});

test("the exit code is reported although a failed job wrote no result file", () => {
  const job = sampleJob({ exitCode: 7, detail: "artifacts: no files match parts.json" });

  expect(jsonOf(sampleMessage("command", { jobs: [job] })).text).toContain(
    "failed: exit code 7; artifacts: no files match parts.json\n",
  );
});

test("a signal is reported before the notes about a job's files", () => {
  const job = sampleJob({ reason: "signal", detail: "artifacts: no files match out" });

  expect(jsonOf(sampleMessage("command", { jobs: [job] }))).toMatchObject({
    text: expect.stringContaining("failed: signal; artifacts"),
  });
});

test("the text of the plain JSON contains no mention or markup", () => {
  const message = sampleMessage("command", { jobs: [sampleJob({ name: MARKUP })] });

  expect(jsonOf(message).text).not.toMatch(ACTIVE);
});

test("a Power Automate URL gets a card in addition to the released fields", () => {
  const body = jsonOf(sampleMessage("https://prod-1.westus.logic.azure.com:443/workflows/x"));

  expect(body).toMatchObject({ event: "jobs.ended", type: "message", attachments: [{}] });
});

test.each([
  ["https://hooks.slack.com/services/T/B/x", "slack"],
  ["https://hooks.slack.com/triggers/T/x", "json"],
  ["https://discord.com/api/webhooks/1/x", "discord"],
  ["https://discord.com/api/webhooks/1/x/slack", "slack"],
  ["https://notdiscord.com/x", "json"],
  ["https://chat.googleapis.com/v1/spaces/x/messages", "google-chat"],
  ["https://acme.webhook.office.com/webhookb2/x", "teams"],
  ["command", "json"],
] as const)("the default format for %s is %s", (to, format) => {
  expect(formatOfTarget({ to })).toBe(format);
  expect(formatOfTarget({ to, format: "mattermost" })).toBe("mattermost");
});

test("a failure whose schedule has changed since is reported with both ways to resume it", async () => {
  const run = { schedule: "etl", date: "", flowId: "f00000000000", step: "part" };
  const jobs = [
    { ...PARTITION, runChanges: { ...run, changedSteps: ["part"], isReplaced: false } },
  ];

  await send(sampleMessage(`${receiver.url}slack`, { format: "slack", jobs }));

  expect(receiver.displayed.at(-1)).toMatch(
    /--failed f0+ .the schedule has changed: add --current or --original/,
  );
});
