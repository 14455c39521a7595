import { type Job as JobMessage, JobsService } from "../../../proto/gen/nl/v1/jobs.ts";
import { fileReportToWire } from "../../model/files/file-report.ts";
import type { AttemptId } from "../../model/ids.ts";
import { attemptNotes } from "../../model/notes/job-notes.ts";
import { HIDDEN_NAME, withNames } from "../../model/notes/private-names.ts";
import type { Owned } from "../../security/ownership.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { specOf } from "../../state/jobs/spec-of.ts";
import type { ScheduleOutline } from "../../state/schedule-queries.ts";
import { isOwner } from "../access/as-owner.ts";
import { type Caller, mayUse, mayUseByRole } from "../pipeline/caller.ts";
import { hiddenSecrets } from "../secrets/hidden-secrets.ts";
import { driverNotes } from "./driver-notes.ts";
import {
  jobSummaryMessage,
  withoutCommand,
  withoutItemValues,
  withoutQuotes,
  withoutSecrets,
} from "./job-message.ts";

/**
 * Commands, items, environment values, payloads and webhook URLs are visible to callers that may read
 * the output.
 */
export const maySeeValues = (caller: Caller, object: Owned): boolean =>
  mayUse(caller, JobsService.readOutput.path, object);

/** Items that come from a result can contain a secret. */
export function maySeeItems(
  reading: { readonly caller: Caller; readonly view: ClusterView },
  job: Job,
): boolean {
  if (!maySeeValues(reading.caller, job)) return false;
  const isFromResult =
    job.spec.relates &&
    !isOwner(reading.caller, job) &&
    specOf(job.spec).array?.itemsFrom !== undefined;
  return !isFromResult || hiddenSecrets(reading, job).length === 0;
}

/** The caller sees the carried values of the runs that started after this log index. */
export function valuesSince(caller: Caller, schedule: ScheduleOutline): number {
  if (mayUseByRole(caller, JobsService.readOutput.path, schedule)) return 0;
  return maySeeValues(caller, schedule) ? (schedule.ownedSince ?? 0) : Number.POSITIVE_INFINITY;
}

/** The job as the caller may see it: with the names of its files, or without its secrets and command. */
export const redactJob = (
  { caller, view }: { readonly caller: Caller; readonly view: ClusterView },
  job: Job,
  message: JobMessage,
): JobMessage =>
  maySeeValues(caller, job)
    ? forReader({ caller, view }, job, message)
    : withoutCommand(withoutSecrets(message));

/** Details, names of files and items from a result are what a job wrote, and can quote a secret. */
function forReader(
  reading: { readonly caller: Caller; readonly view: ClusterView },
  job: Job,
  message: JobMessage,
): JobMessage {
  const visible = maySeeItems(reading, job) ? message : withoutItemValues(message);
  const mayQuote = visible.detail !== "" || visible.attempts.length > 0;
  return mayQuote && hiddenSecrets(reading, job).length > 0
    ? { ...withoutQuotes(visible), attempts: visible.attempts.map(withoutQuotes) }
    : withFileNames(reading.view, job, visible);
}

function withFileNames(view: ClusterView, job: Job, message: JobMessage): JobMessage {
  if (message.attempts.length === 0 && !message.detail.includes(HIDDEN_NAME)) return message;
  const stored = view.attemptsOf(job.id);
  const source = stored.findLast(({ detail }) => detail === message.detail);
  const attempts = message.attempts.map((attempt) => {
    const report = view.attempt(attempt.id as AttemptId)?.fileReport;
    if (report === undefined) return attempt;
    const files = attempt.files && {
      ...attempt.files,
      notWritten: fileReportToWire(report).groups,
    };
    return { ...attempt, files, detail: withNames(attempt.detail, report.detailNames) };
  });
  const detail = withNames(message.detail, source?.fileReport?.detailNames ?? []);
  return { ...message, attempts, detail };
}

/** A job's state, outcome and notes, without its spec and attempts. */
export function briefJob(caller: Caller, job: Job, view: ClusterView): JobMessage {
  const summary = jobSummaryMessage(job, view);
  const attempts = view.attemptsOf(job.id);
  const notes = [...driverNotes(job, view), ...attemptNotes({ ...summary, attempts })];
  const brief = { ...summary, spec: undefined };
  return redactJob(
    { caller, view },
    job,
    notes.length === 0 ? brief : { ...brief, attemptNotes: { notes } },
  );
}
