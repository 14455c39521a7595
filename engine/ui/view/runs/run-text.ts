import type { Job, ScheduleFiring } from "../../../client/client.ts";
import { cleanLine } from "../../../lib/text/clean-text.ts";
import { formatDuration } from "../../../lib/time/format-duration.ts";
import { localTime } from "../../../lib/time/local-time.ts";
import { qualifier } from "../../../schedules/model-outcomes.ts";
import type { Mark } from "../format.ts";
import { jobDisplayName, stateTone } from "../job-rows.ts";
import type { Qualified } from "./run-outcome.ts";

type Times = Pick<ScheduleFiring, "startedAt" | "finishedAt" | "idleMillis">;

/** Later than this after its scheduled time, a job is a backfill, a catch-up or a rerun. */
const LATE_MILLIS = 3_600_000;

/** `2026-12-24 02:15` in the schedule's time zone, with seconds if it has any; `-` if unknown. */
export function runDate(at: number | undefined, timezone = ""): string {
  if (at === undefined) return "-";
  const length = at % 60_000 < 1_000 ? "YYYY-MM-DD hh:mm".length : "YYYY-MM-DD hh:mm:ss".length;
  return localTime(at, timezone || "UTC")
    .slice(0, length)
    .replace("T", " ");
}

/** The time that a run took, or has taken so far; `-` if unknown. */
export const runDuration = (
  { startedAt, finishedAt, idleMillis = 0 }: Times,
  now: number,
): string =>
  startedAt === undefined
    ? "-"
    : formatDuration(Math.max(0, (finishedAt ?? now) - startedAt - idleMillis));

/** Whether a job does the work of an earlier time, which its age does not show. */
export const isForPastTime = ({ scheduledAt, submittedAt }: Job): boolean =>
  submittedAt - (scheduledAt ?? submittedAt) > LATE_MILLIS;

/** The name of a job's schedule or flow. Without the record of its flow, that is an ID. */
export const originName = ({ origin, schedule, flow }: Job): string =>
  cleanLine(origin?.name || schedule || flow);

/** `nightly`, or `nightly 12-24` if the job is for a past time; empty without a flow or schedule. */
export function originText(job: Job): string {
  if (!isForPastTime(job)) return originName(job);
  const date = runDate(job.scheduledAt, job.origin?.timezone);
  return `${originName(job)} ${date.slice("YYYY-".length, "YYYY-MM-DD".length)}`;
}

/** A run that did not start, or whose result is not known, has a dash. So has an empty one. */
export function runTone(
  run: Qualified & { readonly state: string; readonly outcome?: string },
): Mark {
  if (run.outcome === "refused") return stateTone({ state: "failed" });
  const word = qualifier(run) ?? run.state;
  if (word === "held") return { glyph: "!", tone: "warn" };
  return stateTone({
    state: ["", "empty", "expired", "unknown"].includes(word) ? "skipped" : word,
  });
}

/** The state of a run in one word, or the outcome of a time that did not start. */
export const runWord = (
  run: Qualified & { readonly state: string; readonly outcome: string },
  isRepaired = false,
): string =>
  run.state === "" ? run.outcome : (qualifier(run) ?? (isRepaired ? "repaired" : run.state));

/** What precedes the name of a job in a list without headings; empty if it adds nothing. */
export const originPrefix = (job: Job): string =>
  job.array !== "" || originText(job) === jobDisplayName(job) ? "" : originText(job);
