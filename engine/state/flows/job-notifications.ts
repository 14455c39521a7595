import type { Notify } from "../../model/job-spec.ts";
import { withoutNone } from "../../model/notifications/receiver.ts";
import type { Applying } from "../applying.ts";
import type { ClusterView, Job } from "../cluster-state.ts";
import { specOf } from "../jobs/spec-of.ts";
import { countsForRun } from "../lineage/latest-runs.ts";
import type { Route } from "../notifications/add-notifications.ts";
import {
  addNotification,
  defaultRoutes,
  distinctReceivers,
} from "../notifications/add-notifications.ts";
import type { NotificationContent } from "../notifications/notification.ts";
import type { StoredJob } from "../store/state-store.ts";
import { endedJob } from "./ended-job.ts";
import { flowById } from "./flow.ts";

/**
 * Queues the notifications for a finished job. The leader delivers them and then drops them.
 * `isAlerted` means that an alert of the job's schedule reports its failure.
 */
export function addNotifications(applying: Applying, job: StoredJob, isAlerted: boolean): void {
  if (!job.spec.notifies && job.scheduled === null) return;
  const { state, at } = applying;
  for (const [i, route] of jobRoutes(state, job).entries()) {
    const { target } = route;
    const { when } = target;
    if (when !== "any" && (job.state === "completed") !== (when === "success")) continue;
    if (when === "failure" && (isAlerted || isAllowedFailure(state, job, target))) continue;
    const content = JSON.stringify({ ...contentOfJob(state, job, target), ...route });
    addNotification(applying, { id: `${job.id}/${i}`, jobId: job.id, endedAt: at, content });
  }
  const target = hasNoReceiver(state, job) && applying.upward.claimAccountMail(applying, job);
  if (!target) return;
  const content = JSON.stringify(contentOfJob(state, job, target));
  addNotification(applying, { id: `${job.id}/account`, jobId: job.id, endedAt: at, content });
}

/** `none` counts as a receiver, because the user has chosen it. */
function hasNoReceiver(view: ClusterView, job: Job): boolean {
  if (job.state === "completed") return false;
  const { notify } = specOf(job.spec);
  const isNamed = notify.some(({ when }) => when !== "success");
  return !isNamed && defaultRoutes(view, job.principal, notify).length === 0;
}

export function jobRoutes(view: ClusterView, job: Job): readonly Route[] {
  const { notify, allowFailure } = specOf(job.spec);
  const own = withoutNone(notify).map((target) => ({ submittedIndex: job.submittedIndex, target }));
  const mayFailRun =
    job.scheduled !== null && !(allowFailure && job.state === "failed") && countsForRun(view, job);
  return mayFailRun ? [...own, ...defaultRoutes(view, job.principal, notify)] : own;
}

/**
 * A step with `allow_failure` does not fail its flow, so a receiver that watches the steps that can
 * is not notified. A receiver that only this step names is.
 */
function isAllowedFailure(view: ClusterView, job: Job, { to }: Notify): boolean {
  if (job.state !== "failed" || !specOf(job.spec).allowFailure) return false;
  return (flowById(view, job.links?.flow ?? "")?.jobs ?? []).some(({ jobId }) => {
    const other = view.jobs.get(jobId);
    const spec = other && specOf(other.spec);
    return spec?.allowFailure === false && spec.notify.some((target) => target.to === to);
  });
}

export const contentOfJob = (view: ClusterView, job: Job, target: Notify): NotificationContent => ({
  principal: job.principal,
  submittedIndex: job.submittedIndex,
  target,
  subject: { kind: "job", job: endedJob(view, job) },
});

/** Queues one notification for each receiver of the job, except those that want only successes. */
export function addApprovalNotifications(applying: Applying, job: Job): void {
  const { state, at: endedAt } = applying;
  const { notify, approve: question } = specOf(job.spec);
  const subject = { kind: "approval", job: { ...endedJob(state, job), question } } as const;
  const own = notify.map((target) => ({ submittedIndex: job.submittedIndex, target }));
  const defaults = job.scheduled !== null ? defaultRoutes(state, job.principal, notify) : [];
  for (const [i, route] of distinctReceivers([...own, ...defaults]).entries()) {
    const { submittedIndex } = route;
    const target = { ...route.target, stderr: undefined, output: undefined };
    const content = JSON.stringify({
      ...contentOfJob(state, job, target),
      submittedIndex,
      subject,
    });
    addNotification(applying, { id: `${job.id}/approval/${i}`, jobId: job.id, endedAt, content });
  }
}
