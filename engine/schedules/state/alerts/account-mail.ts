import { ACCOUNT_MAIL_LEVEL } from "../../../model/feature-level.ts";
import type { NodeId } from "../../../model/ids.ts";
import type { Notify } from "../../../model/job-spec.ts";
import { machineName, offersAccount } from "../../../model/jobs/here.ts";
import { listedMachines } from "../../../model/jobs/machine-list.ts";
import {
  hasOwnMailRule,
  SENDMAIL,
  SENDMAIL_LABEL,
} from "../../../model/notifications/account-mail.ts";
import type { Applying } from "../../../state/applying.ts";
import type { ClusterView, Job, NodeRecord } from "../../../state/cluster-state.ts";
import { flowById } from "../../../state/flows/flow.ts";
import { decodeSpec } from "../../../state/jobs/spec-codec.ts";
import { specOf } from "../../../state/jobs/spec-of.ts";
import { countsForRun } from "../../../state/lineage/latest-runs.ts";
import { SCHEDULE, type Schedule } from "../schedule.ts";
import { healthOf, updateHealth } from "./schedule-health.ts";

const OUTPUT_LINES = 20;

/**
 * The target for a failure that no receiver takes, if it is the first since a run of its schedule
 * completed. Records that the series of failures has been reported.
 */
export function claimAccountMail(applying: Applying, job: Job): Notify | undefined {
  const { state, at } = applying;
  const { scheduled, principal, run } = job;
  if (state.featureLevel < ACCOUNT_MAIL_LEVEL || !scheduled || !failsRun(state, job)) return;
  const schedule = state.records(SCHEDULE).get(scheduled.schedule);
  if (schedule?.createdIndex !== scheduled.createdIndex || schedule.principal !== principal) return;
  const { failedRuns = [] } = healthOf(state, schedule.id, at);
  const isTolerated = failedRuns.length < (schedule.failingRuns ?? 0);
  return isTolerated ? undefined : claim(applying, schedule, run?.nodeId);
}

/** The same for a run that was rejected, and so has no job. The schedule must have no receiver. */
export function claimRejectionMail(applying: Applying, schedule: Schedule): Notify | undefined {
  if (applying.state.featureLevel < ACCOUNT_MAIL_LEVEL) return;
  const wantsMail = schedule.jobs.some(({ spec: bytes }) => {
    const spec = decodeSpec(bytes);
    if (!spec.ok || hasOwnMailRule(spec.value)) return false;
    return spec.value.notify.every(({ when }) => when === "success");
  });
  return wantsMail ? claim(applying, schedule) : undefined;
}

function claim(applying: Applying, schedule: Schedule, ranOn?: NodeId | null): Notify | undefined {
  const { state, at } = applying;
  const { isFailureMailed } = healthOf(state, schedule.id, at);
  const node = isFailureMailed ? undefined : mailNode(state, schedule, ranOn);
  if (node === undefined) return;
  updateHealth(applying, schedule, { isFailureMailed: true });
  return { to: `${SENDMAIL}${node.id}`, when: "failure", secret: "", output: OUTPUT_LINES };
}

/** The timeout of a flow cancels its steps. Any other cancellation is a user's. */
function failsRun(view: ClusterView, job: Job): boolean {
  if (job.state === "completed" || job.hasOwnValues) return false;
  const spec = specOf(job.spec);
  const hasFailed =
    job.state === "failed"
      ? !spec.allowFailure
      : flowById(view, job.links?.flow ?? "")?.progress?.timedOut === true;
  return hasFailed && !hasOwnMailRule(spec) && countsForRun(view, job);
}

/** A node with a `sendmail` on a machine of the schedule. One that is down gets the mail when it returns. */
export function mailNode(
  view: ClusterView,
  { jobs, principal }: Pick<Schedule, "principal" | "jobs">,
  preferred?: NodeId | null,
): NodeRecord | undefined {
  const offering = [...view.nodes.values()].filter(
    (node) => SENDMAIL_LABEL in node.labels && offersAccount(node, principal),
  );
  if (offering.length === 0) return undefined;
  const machines = jobs.flatMap(({ spec: bytes }) => {
    const spec = decodeSpec(bytes);
    return spec.ok && spec.value.here !== "" ? [listedMachines(spec.value.machine)] : [];
  });
  const rank = ({ id, liveness }: NodeRecord): number =>
    (liveness === "lost" ? 2 : 0) + (id === preferred ? 0 : 1);
  return offering
    .filter(({ labels }) =>
      machines.some((some) => some.length === 0 || some.includes(machineName(labels))),
    )
    .sort((a, b) => rank(a) - rank(b) || (a.id < b.id ? -1 : 1))[0];
}
