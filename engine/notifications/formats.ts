import {
  formatOfTarget,
  type NotificationFormat,
} from "../model/notifications/notification-format.ts";
import type { ReportedJob } from "../platform/notifier.ts";
import { chatText, fitSummary } from "./chat-text.ts";
import { type Report, type Summary, scheduledAtOf, summaryOf } from "./report.ts";

/** Slack splits a longer message, which breaks its code block. The others allow more. */
const LENGTH_MAX = 4_000;
const DISCORD_LENGTH_MAX = 2_000;
const DISCORD_SUPPRESS_EMBEDS = 4;

/** The request body for a report's target. */
export function bodyOf(report: Report): string {
  return JSON.stringify(BODIES[formatOfTarget(report)](summaryOf(report), report));
}

const BODIES: Readonly<Record<NotificationFormat, (summary: Summary, report: Report) => object>> = {
  json: plainJson,
  slack: (summary) => ({
    // No `<` or `>` is left to escape.
    text: chatText(summary, {
      lengthMax: LENGTH_MAX,
      escape: (text) => text.replaceAll("&", "&amp;"),
    }),
    unfurl_links: false,
    unfurl_media: false,
  }),
  mattermost: textOnly,
  discord: (summary) => ({
    content: chatText(summary, { lengthMax: DISCORD_LENGTH_MAX }),
    allowed_mentions: { parse: [] },
    flags: DISCORD_SUPPRESS_EMBEDS,
  }),
  teams: adaptiveCard,
  // Google Chat rejects a message with unknown fields.
  "google-chat": textOnly,
};

function textOnly(summary: Summary): { readonly text: string } {
  return { text: chatText(summary, { lengthMax: LENGTH_MAX }) };
}

/** Teams workflows and other Power Automate flows share these hosts, so they get both formats. */
const POWER_AUTOMATE = /^https:\/\/[^/]+\.(logic\.azure|api\.powerplatform)\.com(:443)?\//;

function plainJson(summary: Summary, report: Report): object {
  const { event, cluster, jobs, alerts, to, format } = report;
  return {
    api: "v1",
    event,
    cluster,
    text: textOnly(summary).text,
    url: summary.url,
    jobs: jobs.map((job) => jobJson(job, report)),
    alerts: alerts.map(({ day: _, ...alert }) => ({ ...alert, since: isoTime(alert.since) })),
    nodes: report.nodes?.map(({ day: _, ...alert }) => ({ ...alert, since: isoTime(alert.since) })),
    ...(format === undefined && POWER_AUTOMATE.test(to) && adaptiveCard(summary)),
  };
}

function jobJson(job: ReportedJob, report: Report): object {
  const { dashboard, excerptByJob, changesByJob } = report;
  const excerpt = excerptByJob.get(job.id) ?? null;
  const { scheduled, flow, flowState, secrets: _, ...fields } = job;
  return {
    ...fields,
    submittedAt: isoTime(job.submittedAt),
    finishedAt: job.finishedAt === null ? null : isoTime(job.finishedAt),
    schedule: scheduled?.schedule ?? null,
    scheduledAt: scheduledAtOf(job),
    flow: flow && { id: flow.id, name: flow.name, state: flowState, timedOut: flow.timedOut },
    step: flow?.step ?? null,
    url: `${dashboard}/jobs/${job.id}`,
    ...(report.output ? { stderr: null, output: excerpt } : { stderr: excerpt }),
    changes: changesByJob.get(job.id)?.map(({ kind, count }) => ({ kind, count })) ?? null,
  };
}

const isoTime = (millis: number): string => new Date(millis).toISOString();

/** Unlike a TextBlock, a TextRun is not read as Markdown. */
function adaptiveCard(summary: Summary): object {
  const { lines, excerpt, url } = fitSummary(summary, { lengthMax: LENGTH_MAX });
  const block = (text: string, style: object) => ({
    type: "RichTextBlock",
    spacing: "None",
    inlines: [{ type: "TextRun", text, ...style }],
  });
  const output = excerpt.split("\n").filter((line) => line !== "");
  const content = {
    $schema: "http://adaptivecards.io/schemas/adaptive-card.json",
    type: "AdaptiveCard",
    version: "1.2",
    body: [
      ...lines.map((line, i) => block(line, i === 0 ? { weight: "Bolder" } : {})),
      ...output.map((line) => block(line, { fontType: "Monospace" })),
    ],
    actions: [{ type: "Action.OpenUrl", title: "Open the dashboard", url }],
  };
  const contentType = "application/vnd.microsoft.card.adaptive";
  return { type: "message", attachments: [{ contentType, contentUrl: null, content }] };
}
