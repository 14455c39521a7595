import type { Index, JobId } from "../../../model/ids.ts";
import type { Notify } from "../../../model/job-spec.ts";
import type { ScheduleAlert } from "../../../model/notifications/notification-subject.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView, Job } from "../../../state/cluster-state.ts";
import { endedJob } from "../../../state/flows/ended-job.ts";
import { jobRoutes } from "../../../state/flows/job-notifications.ts";
import { decodeSpec } from "../../../state/jobs/spec-codec.ts";
import type { Route } from "../../../state/notifications/add-notifications.ts";
import {
  addNotification,
  defaultRoutes,
  distinctReceivers,
} from "../../../state/notifications/add-notifications.ts";
import type { NotificationContent } from "../../../state/notifications/notification.ts";
import type { Schedule } from "../schedule.ts";
import { claimRejectionMail } from "./account-mail.ts";

/**
 * Queues one notification for each receiver of the schedule's jobs, except those that want only
 * successes. Without a receiver, the Unix account gets a rejected run.
 */
export function addAlertNotifications(
  applying: Applying,
  schedule: Schedule,
  { cause, ...alert }: ScheduleAlert & { readonly cause?: Job | undefined },
): void {
  const { state } = applying;
  const { principal } = schedule;
  // Overlapping runs can begin and end an alert several times in one entry.
  const change = `${alert.kind}-${alert.state}${cause === undefined ? "" : `-${cause.id}`}`;
  const named = alertRoutes(state, schedule);
  const isUnreported = named.length === 0 && alert.kind === "refused" && alert.state === "firing";
  const account = isUnreported && claimRejectionMail(applying, schedule);
  const routes = account ? [{ submittedIndex: 0 as Index, target: account }] : named;
  for (const [i, { submittedIndex, target }] of routes.entries()) {
    const hasJob =
      cause !== undefined && alert.state === "firing" && reportsFailureTo(state, cause, target);
    const job = hasJob ? { job: endedJob(state, cause) } : {};
    const subject = { kind: "alert", alert, ...job } as const;
    const content: NotificationContent = { principal, submittedIndex, target, subject };
    addNotification(applying, {
      id: `${alert.schedule}/${applying.index}/${change}/${i}`,
      jobId: "" as JobId,
      endedAt: applying.at,
      content: JSON.stringify(content),
    });
  }
}

/** A receiver of another step gets neither the job's parameters nor its output. */
const reportsFailureTo = (view: ClusterView, job: Job, { to, stderr, output }: Notify): boolean =>
  jobRoutes(view, job).some(
    ({ target: own }) =>
      own.when === "failure" && own.to === to && own.stderr === stderr && own.output === output,
  );

function alertRoutes(view: ClusterView, schedule: Schedule): readonly Route[] {
  // Only an administrator's schedule may use a secret that does not list its owner.
  const submittedIndex = schedule.mayUseAll ? schedule.revision : (0 as Index);
  const routes = schedule.jobs.flatMap((job) => {
    const spec = decodeSpec(job.spec);
    const notify = spec.ok ? spec.value.notify : [];
    const own = notify.map((target) => ({ submittedIndex, target }));
    return [...own, ...defaultRoutes(view, schedule.principal, notify)];
  });
  return distinctReceivers(routes);
}
