import { err, ok, type Result } from "../lib/result.ts";
import { clip } from "../lib/text/clean-text.ts";
import { localDate } from "../lib/time/local-time.ts";
import type { JobId } from "../model/ids.ts";
import { SENDMAIL } from "../model/notifications/account-mail.ts";
import type { EndedJob, Subject } from "../model/notifications/notification-subject.ts";
import { TO_COMMAND, urlSecretOf } from "../model/notifications/receiver.ts";
import type {
  FailedElement,
  Message,
  ReportedJob,
  SealedSecret,
  TargetSecrets,
} from "../platform/notifier.ts";
import { mayStillUse } from "../state/access/owner-rights.ts";
import type { ClusterView, Job } from "../state/cluster-state.ts";
import { flowById } from "../state/flows/flow.ts";
import { itemOf } from "../state/jobs/element-id.ts";
import { specOf } from "../state/jobs/spec-of.ts";
import { flowState } from "../state/lineage/flow-outcome.ts";
import type { NotificationContent } from "../state/notifications/notification.ts";
import { SECRET } from "../state/secrets/secret.ts";
import { receivedSecrets } from "../state/tasks/received-secrets.ts";
import type { LeaderScheduleCalls } from "./schedule-calls.ts";

const FAILED_ELEMENTS_MAX = 3;
/** Each lookup of an element computes a hash, so one message makes at most this many. */
const LOOKUPS_MAX = 10_000;
const ITEM_LENGTH_MAX = 200;

const EVENTS = {
  job: "jobs.ended",
  alert: "schedules.alerted",
  node: "nodes.alerted",
  approval: "approvals.requested",
} as const;

type Reading = { readonly view: ClusterView; readonly schedules: LeaderScheduleCalls };

type Contents = readonly [NotificationContent, ...NotificationContent[]];

/** One message for notifications with the same owner and receiver. */
export function buildMessage(
  { view, schedules }: Reading,
  contents: Contents,
  alreadyReported?: Message["alreadyReported"],
): Result<Message, string> {
  const [{ target, subject, principal }] = contents;
  const secrets = targetSecrets(view, contents[0]);
  if (!secrets.ok) return secrets;
  const subjects = contents.map((content) => withZoneOfRun(view, content.subject));
  const nodes = subjects.flatMap((one) => (one.kind === "node" ? dated(view, one) : []));
  const budget = { lookups: LOOKUPS_MAX };
  const report = (job: EndedJob) =>
    alreadyReported ? brief(job) : reported({ view, schedules }, job, budget);
  return ok({
    ...target,
    event: EVENTS[subject.kind],
    ...secrets.value,
    cluster: view.clusterName,
    jobs: subjects.flatMap(({ job }) => (job === undefined ? [] : report(job))),
    alerts: subjects
      .flatMap((one) => (one.kind === "alert" ? dated(view, one) : []))
      .map((alert) => ({ ...alert, detail: schedules.alertDetail(view, alert) })),
    ...(nodes.length > 0 && { nodes }),
    ...(target.to.startsWith(SENDMAIL) && { accountOf: principal }),
    ...(alreadyReported && { alreadyReported }),
  });
}

/** The time zone rules may have changed since the run was planned. */
function withZoneOfRun(view: ClusterView, subject: Subject): Subject {
  const { job } = subject;
  const stored = job && view.jobs.get(job.id as JobId);
  if (!job?.scheduled || stored?.scheduled?.at !== job.scheduled.at) return subject;
  const timezone = view.upward.zoneOfJob(view, stored) ?? job.scheduled.timezone;
  return { ...subject, job: { ...job, scheduled: { ...job.scheduled, timezone } } };
}

function dated<One extends Extract<Subject, { alert: object }>>(
  view: ClusterView,
  { alert, job }: One,
): One["alert"] & { readonly day: string } {
  const schedule =
    "schedule" in alert ? view.upward.schedules(view).get(alert.schedule) : undefined;
  const { at, timezone } = job?.scheduled ?? { at: alert.since, timezone: schedule?.timezone };
  return { ...alert, day: localDate(at, timezone ?? "UTC") };
}

/** A summary can have thousands of jobs. With unknown secrets, their output is not read. */
const brief = (job: EndedJob): ReportedJob => ({
  ...job,
  flowState: null,
  failedElements: [],
  secrets: null,
});

/** A target that has a secret gets a signed message or none. Only webhooks are signed. */
export function targetSecrets(
  view: ClusterView,
  content: NotificationContent,
): Result<TargetSecrets, string> {
  const usable = (name: string): SealedSecret | null | undefined => {
    if (name === "" || content.target.to === TO_COMMAND) return null;
    const stored = view.records(SECRET).get(name);
    if (stored === undefined || !mayStillUse(view, stored, content)) return undefined;
    return { name, sealed: stored.sealed, sealedBy: stored.sealedBy };
  };
  const urlSecret = usable(urlSecretOf(content.target.to));
  if (urlSecret === undefined) {
    return err("the secret with its URL was removed, or the owner may no longer use it");
  }
  const secret = usable(content.target.secret);
  return secret === undefined
    ? err("its signing secret was removed, or the owner may no longer use it")
    : ok({ secret, urlSecret });
}

type Budget = { lookups: number };

function reported({ view, schedules }: Reading, ended: EndedJob, budget: Budget): ReportedJob {
  const flow = flowById(view, ended.flow?.id ?? "");
  const job = view.jobs.get(ended.id as JobId);
  const isStored = job?.principal === ended.by;
  const elements = isStored ? failedElements(view, job, budget) : [];
  return {
    ...ended,
    flowState: flow === undefined ? null : flowState(view, flow),
    ...(isStored && schedules.reportedRun(view, job)),
    failedElements: elements,
    secrets: isStored ? secretsToMask(view, job, elements) : [],
  };
}

/** The cluster keeps only the current value of a secret, so an earlier one cannot be masked. */
function secretsToMask(
  view: ClusterView,
  job: Job,
  elements: readonly FailedElement[],
): ReportedJob["secrets"] {
  const started = [job, ...elements].flatMap(({ id }) => {
    const attempt = view.attemptsOf(id as JobId).findLast(({ startedAt }) => startedAt !== null);
    return attempt ? { attempt, job: view.jobs.get(attempt.jobId) ?? job } : [];
  });
  const secrets = new Map<string, SealedSecret>();
  for (const { job: one, attempt } of started) {
    for (const { name, current } of receivedSecrets(view, one, { isDirectOnly: false, attempt })) {
      if (current === null) return null;
      secrets.set(name, { name, sealed: current.sealed, sealedBy: current.sealedBy });
    }
  }
  return [...secrets.values()];
}

function failedElements(view: ClusterView, array: Job, budget: Budget): readonly FailedElement[] {
  const { failed = 0, created = 0 } = array.links?.elements ?? {};
  const wanted = Math.min(failed, FAILED_ELEMENTS_MAX);
  const only = specOf(array.spec).array?.only ?? [];
  const found: FailedElement[] = [];
  for (let i = 0; i < created && found.length < wanted && budget.lookups > 0; i++) {
    budget.lookups -= 1;
    const index = only[i] ?? i;
    const element = view.element(array.id, index);
    if (element?.state !== "failed") continue;
    const { id, reason, run, spec } = element;
    const item = itemOf(element, specOf(spec).array);
    found.push({
      id,
      index,
      item: item === undefined ? null : clip(item, ITEM_LENGTH_MAX),
      reason,
      exitCode: run?.exitCode ?? null,
      node: run?.nodeId ?? null,
      detail: run?.detail ?? "",
    });
  }
  return found;
}
