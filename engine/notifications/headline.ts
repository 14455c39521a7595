import { clip } from "../lib/text/clean-text.ts";
import { type Topic, topicOfAlert, topicOfJob } from "../model/notifications/topic.ts";
import type { Message, ReportedAlert, ReportedJob } from "../platform/notifier.ts";
import { alertState, alertsOf, dayOf, runQualifier } from "./report.ts";

/** Everything that a message reports about one topic, in one line. */
export type Headline = {
  readonly topic: Topic;
  /** Worst first. */
  readonly severities: readonly Severity[];
  readonly days: readonly string[];
  readonly jobs: readonly ReportedJob[];
  /** Oldest first. */
  readonly alerts: readonly ReportedAlert[];
  /** Such as `etl 2026-12-24: load failed; extract completed`. */
  readonly text: string;
};

/** Worst first, because an inbox shows only the beginning of a subject. */
export const SEVERITIES = [
  "failed",
  "cancelled",
  "alert",
  "waiting",
  "resolved",
  "completed",
] as const;

export type Severity = (typeof SEVERITIES)[number];

type Clause = { readonly severity: Severity; readonly text: string };

const STEPS_MAX = 5;
const STEP_LENGTH_MAX = 60;

/** One for each topic, worst first. */
export function headlinesOf(message: Message): readonly Headline[] {
  const [allJobs, allAlerts] = [distinctJobs(message.jobs), alertsOf(message)];
  const jobsByTopic = Map.groupBy(allJobs, (job) => topicOfJob(job).key);
  const alertsByTopic = Map.groupBy(allAlerts, (alert) => topicOfAlert(alert).key);
  const topics = [...allJobs.map(topicOfJob), ...allAlerts.map(topicOfAlert)];
  const headlines = [...new Map(topics.map((one) => [one.key, one])).values()].map((topic) => {
    const [jobs = [], alerts = []] = [jobsByTopic.get(topic.key), alertsByTopic.get(topic.key)];
    const clauses = [
      ...jobClauses(topic, jobs),
      ...flowClauses(jobs),
      ...runClauses(jobs),
      ...alertClauses(alerts),
    ];
    clauses.sort((a, b) => rank(a.severity) - rank(b.severity));
    const days = [...jobs.map(dayOf), ...alerts.map(({ day }) => day)];
    const text = `${topic.title} ${dayRange(days)}: ${clauses.map((one) => one.text).join("; ")}`;
    return { topic, severities: clauses.map(({ severity }) => severity), days, jobs, alerts, text };
  });
  return headlines.sort((a, b) => rank(a.severities[0]) - rank(b.severities[0]));
}

export function dayRange(days: readonly string[]): string {
  const sorted = days.toSorted();
  return [...new Set([sorted[0], sorted.at(-1)])].join(" to ");
}

/** A receiver can get the end of a job twice: by itself, and with the alert that it began. */
export const distinctJobs = (jobs: readonly ReportedJob[]): readonly ReportedJob[] => [
  ...new Map(jobs.map((job) => [`${job.id} ${job.state}`, job])).values(),
];

/** "a, b and 3 more". */
export function someOf(names: readonly string[], countMax: number): string {
  const more = names.length - countMax;
  return `${names.slice(0, countMax).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

function jobClauses(topic: Topic, jobs: readonly ReportedJob[]): readonly Clause[] {
  return [...Map.groupBy(jobs, severityOf)].map(([severity, group]) => {
    const names = [...new Set(group.map(({ flow, name }) => flow?.step ?? (name || "job")))];
    // The title already has the name of a single job.
    const isTitle = names.length === 1 && names[0] === topic.title;
    const steps = isTitle ? [] : names.map((name) => clip(name, STEP_LENGTH_MAX));
    const state = severity === "waiting" ? "waits for approval" : severity;
    const times = group.length > names.length ? ` (${group.length} times)` : "";
    return { severity, text: `${someOf(steps, STEPS_MAX)} ${state}${times}`.trimStart() };
  });
}

/** A state that this version does not know must not look good. */
function severityOf({ question, state, failedElements }: ReportedJob): Severity {
  if (question !== undefined) return "waiting";
  const isBetter = (state === "completed" || state === "cancelled") && failedElements.length === 0;
  return isBetter ? state : "failed";
}

/** A receiver of successes can get a completed step of a flow that has failed. */
const flowClauses = (jobs: readonly ReportedJob[]): readonly Clause[] =>
  (["failed", "cancelled"] as const)
    .filter((state) => jobs.some(({ flowState }) => flowState === state))
    .filter((state) => jobs.every((job) => severityOf(job) !== state))
    .map((state) => ({ severity: state, text: `flow ${state}` }));

const runClauses = (jobs: readonly ReportedJob[]): readonly Clause[] =>
  [...new Set(jobs.map(runQualifier))]
    .filter(Boolean)
    .map((text) => ({ severity: "completed", text }));

/** An alert that has begun is always named. Its end is named only if it has not begun again. */
function alertClauses(alerts: readonly ReportedAlert[]): readonly Clause[] {
  return [...Map.groupBy(alerts, ({ kind }) => kind)].flatMap(([kind, changes]) => {
    const hasBegun = changes.some(({ state }) => state === "firing");
    const hasEnded = changes.at(-1)?.state === "resolved";
    const begun = { severity: "alert", text: alertState({ kind, state: "firing" }) } as const;
    const ended = { severity: "resolved", text: alertState({ kind, state: "resolved" }) } as const;
    return [...(hasBegun ? [begun] : []), ...(hasEnded ? [ended] : [])];
  });
}

const rank = (severity: Severity = "completed"): number => SEVERITIES.indexOf(severity);
