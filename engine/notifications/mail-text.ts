import { cleanLine, cleanText, clip } from "../lib/text/clean-text.ts";
import { rejectionText } from "../model/notes/rejection-text.ts";
import type { ReportedJob } from "../platform/notifier.ts";
import {
  dayRange,
  distinctJobs,
  type Headline,
  headlinesOf,
  SEVERITIES,
  someOf,
} from "./headline.ts";
import {
  alertLine,
  byRun,
  contextLines,
  excerptHeading,
  failedFirst,
  jobLines,
  type Report,
  testLine,
  urlOf,
  whyOf,
} from "./report.ts";

/** Plain text without control characters. The subject is one line. */
export type Mail = { readonly subject: string; readonly text: string };

type Draft = { readonly subject: string; readonly paragraphs: readonly string[] };

/** Output is read for this many jobs of an email. */
const EXCERPTS_MAX = 20;
const CAUSE_LENGTH_MAX = 120;
const SUMMARY_IDS_MAX = 3;

export function mailOf(report: Report): Mail {
  const { subject, paragraphs } = draftOf(report);
  const text = paragraphs.filter((one) => one !== "").join("\n\n");
  return { subject: cleanLine(subject), text: `${cleanText(text)}\n` };
}

/** The jobs whose output an email has. The last job of each name is first, so none hides another. */
export function excerptJobs(jobs: readonly ReportedJob[]): readonly ReportedJob[] {
  const ended = failedFirst(distinctJobs(jobs).toReversed());
  const lastOfName = [...Map.groupBy(ended, ({ name }) => name).values()].flatMap((all) =>
    all.slice(0, 1),
  );
  return [...new Set([...lastOfName, ...ended])].slice(0, EXCERPTS_MAX);
}

function draftOf(report: Report): Draft {
  const headlines = headlinesOf(report);
  const [first] = headlines;
  if (first === undefined) {
    return { subject: testLine(report), paragraphs: [testLine(report), urlOf(report)] };
  }
  return report.alreadyReported ? summary(report, headlines) : oneTopic(report, first);
}

function oneTopic(report: Report, headline: Headline): Draft {
  const { text, jobs, alerts } = headline;
  const cause = soleCause(headline);
  const runs = byRun(failedFirst(jobs)).flatMap((steps) => [
    asLines([...steps.flatMap((job) => jobLines(report, job)), ...contextLines(steps)]),
    ...steps.map((job) => excerptOf(report, job)),
  ]);
  const lacksOutput = (report.output ?? report.stderr) !== undefined && jobs.length > EXCERPTS_MAX;
  return {
    subject: `${report.cluster}: ${text}${clip(cause, CAUSE_LENGTH_MAX)}`,
    paragraphs: [
      asLines(alerts.map((alert) => alertLine(report, alert))),
      ...runs,
      lacksOutput ? `An email has the output of ${EXCERPTS_MAX} jobs. For another: nl logs ID` : "",
      urlOf(report),
    ],
  };
}

/**
 * A cause follows the clause that it explains, so there must be no other. The last detail of an
 * alert replaces the earlier ones, as a deletion does its risk.
 */
function soleCause({ severities, jobs, alerts }: Headline): string {
  const [job] = jobs;
  if (severities.length > 1 || jobs.length > 1) return "";
  return job === undefined ? `: ${rejectionText(alerts.at(-1)?.detail ?? "")}` : causeOf(job);
}

const causeOf = (job: ReportedJob): string =>
  job.question === undefined ? (job.state === "completed" ? "" : whyOf(job)) : `: ${job.question}`;

function excerptOf(report: Report, job: ReportedJob): string {
  const excerpt = job.question === undefined ? report.excerptByJob.get(job.id) : undefined;
  return excerpt === undefined ? "" : `${cleanLine(excerptHeading(report, job))}\n${excerpt}`;
}

function summary(report: Report, headlines: readonly Headline[]): Draft {
  const { cluster, alreadyReported = [], dashboard } = report;
  const nouns = [...Map.groupBy(headlines, ({ topic }) => topic.noun)].map(
    ([noun, { length }]) => `${length} ${noun}${length === 1 ? "" : "s"}`,
  );
  const counts = SEVERITIES.flatMap((severity) => {
    const { length } = headlines.filter(({ severities }) => severities.includes(severity));
    return length === 0 ? [] : `${length} ${severity === "alert" ? "alerted" : severity}`;
  });
  const days = dayRange(headlines.flatMap((one) => one.days));
  const lines = headlines.map((headline) => {
    const ids = failedFirst(headline.jobs).map(({ id }) => id);
    const end = ids.length === 0 ? soleCause(headline) : ` [${someOf(ids, SUMMARY_IDS_MAX)}]`;
    return `${headline.text}${end}`;
  });
  return {
    subject: `${cluster}: summary of ${nouns.join(", ")}, ${days}: ${counts.join(", ")}`,
    paragraphs: [
      "This summary replaces further emails (nl help email). For a job's output: nl logs ID",
      asLines(lines),
      cleanLine(`Reported in separate emails: ${alreadyReported.join(", ")}`),
      `${dashboard}/`,
    ],
  };
}

const asLines = (lines: readonly string[]): string => lines.map(cleanLine).join("\n");
