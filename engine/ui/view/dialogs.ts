import type { Job, Schedule } from "../../client/client.ts";
import { awaitsApproval } from "../../model/jobs/approval.ts";
import { hasVote } from "../../model/node/peer-role.ts";
import { pauseText } from "../../model/notes/pause-text.ts";
import { formatCount } from "./format.ts";
import { approvalText, jobTitle } from "./job-rows.ts";
import type { Model } from "./model.ts";
import { isSingleServer, isUp } from "./peer-rows.ts";
import type { Dialog, Effect } from "./ui-state.ts";

/** Number of job IDs that fit in a dialog's command line. */
const LISTED_IDS_MAX = 3;

const isFinished = ({ finishedAt }: Job): boolean => finishedAt > 0;
const idsOf = (jobs: readonly Job[]): readonly string[] => jobs.map(({ id }) => id);

/** The confirmation dialog for cancelling jobs, or a message if none can be cancelled. */
export function cancelDialog(jobs: readonly Job[]): Dialog | string | null {
  const [first] = jobs;
  const live = jobs.filter((job) => !isFinished(job));
  const [one] = live;
  if (first === undefined) return null;
  if (one === undefined) {
    return jobs.length === 1
      ? `${first.id} is already ${first.state}`
      : `all ${formatCount(jobs.length)} jobs have already finished`;
  }
  const facts = live.length === 1 ? ofOne(one) : ofMany(jobs);
  return jobsDialog("cancel", idsOf(live), facts);
}

/** The confirmation dialog for removing jobs from the dead-letter queue. */
export const dropDialog = (jobs: readonly Job[]): Dialog | null =>
  jobs.length === 0
    ? null
    : jobsDialog("drop", idsOf(jobs), ["removed from the dead-letter queue, not deleted"]);

/** Decides one job at a time, so that the dialog can show its question. */
export function approvalDialog(kind: "approve" | "reject", jobs: readonly Job[]): Dialog | string {
  const [job, ...others] = jobs;
  if (job === undefined || others.length > 0 || !awaitsApproval(job)) {
    return "select one job that needs approval";
  }
  return jobsDialog(
    kind,
    [job.id],
    [
      `${jobTitle(job)}: ${approvalText(job)}`,
      `the job ${kind === "approve" ? "starts" : "is cancelled"}; the audit log names you`,
    ],
  );
}

const VERBS = {
  cancel: "Cancel",
  rerun: "Rerun",
  drop: "Drop",
  approve: "Approve",
  reject: "Reject",
} as const;

export function jobsDialog(
  kind: keyof typeof VERBS,
  jobIds: readonly string[],
  facts: readonly string[],
): Dialog {
  const listed = jobIds.slice(0, LISTED_IDS_MAX).join(" ");
  const cli = `nl ${kind === "drop" ? "dlq drop" : kind} ${listed}${jobIds.length > LISTED_IDS_MAX ? " …" : ""}`;
  const what = jobIds.length === 1 ? listed : `${formatCount(jobIds.length)} jobs`;
  return confirmDialog(`${VERBS[kind]} ${what}?`, cli, { kind, jobIds }, facts);
}

function ofOne(job: Job): readonly string[] {
  const where = job.nodeId === "" ? "" : ` on ${job.nodeId}`;
  return [jobTitle(job), `${job.state}${where}; SIGTERM, then SIGKILL after the grace period`];
}

function ofMany(jobs: readonly Job[]): readonly string[] {
  const count = (states: readonly string[]): string =>
    formatCount(jobs.filter(({ state }) => states.includes(state)).length);
  const over = jobs.filter(isFinished).length;
  return [
    `${count(["running"])} running: SIGTERM, then SIGKILL after the grace period`,
    `${count(["pending", "assigned"])} pending: will not start`,
    ...(over === 0 ? [] : [`${formatCount(over)} finished: not affected`]),
  ];
}

export function runDialog(schedule: Schedule | undefined): Dialog | null {
  const name = schedule?.definition?.name;
  if (name === undefined) return null;
  return confirmDialog(`Run ${name} now?`, `nl schedule run ${name}`, { kind: "run", name }, [
    "one extra run; its scheduled times do not change",
  ]);
}

/** Pauses the cluster, or resumes it if it is paused. */
export function pauseDialog({ status, updatedAt }: Model): Dialog {
  return status?.pause === undefined
    ? confirmDialog("Pause the cluster?", "nl cluster pause", { kind: "pause-cluster" }, [
        "running tasks finish",
        "nothing starts until it is resumed",
      ])
    : confirmDialog("Resume the cluster?", "nl cluster resume", { kind: "resume-cluster" }, [
        pauseText(status.pause, updatedAt),
        "pending jobs start again",
      ]);
}

function whyCannotLead(nodeId: string, { nodes, status }: Model): string | null {
  const peer = status?.peers.find((one) => one.nodeId === nodeId);
  if (peer?.nonVoter === "standby") return "it is a standby (nl help standbys)";
  if (peer === undefined || peer.role === "learner") return "it is not a voting server";
  if (!isUp(peer)) return "it does not respond";
  const eligibility = nodes.get(nodeId)?.eligibility ?? "ready";
  return eligibility === "ready" ? null : `it is ${eligibility}; u undrains it`;
}

export function transferDialog(nodeId: string, model: Model): Dialog | string {
  if (isSingleServer(model.status)) return "the cluster has only one server";
  const leader = model.status?.leaderId ?? "";
  const isLeader = leader === nodeId;
  const obstacle = isLeader ? null : whyCannotLead(nodeId, model);
  const others = model.status?.peers.filter((peer) => peer.nodeId !== nodeId) ?? [];
  // The transfer would promote a standby, whose warning this screen cannot show.
  if (isLeader && others.length > 0 && !others.some(hasVote))
    return "no other server votes (nl help standbys)";
  if (obstacle !== null) return `${nodeId} cannot lead: ${obstacle}`;
  return confirmDialog(
    isLeader ? `Transfer leadership from ${leader}?` : `Transfer leadership to ${nodeId}?`,
    isLeader ? "nl transfer-leader" : `nl transfer-leader ${nodeId}`,
    { kind: "transfer", nodeId: isLeader ? "" : nodeId },
    [
      `current leader: ${leader === "" ? "none" : leader}, term ${model.status?.term ?? 0}`,
      "writes pause for a few milliseconds; none are lost",
    ],
  );
}

export function confirmDialog(
  title: string,
  cli: string,
  effect: Effect,
  facts: readonly string[],
): Dialog {
  return { title, facts, cli, effect, focus: "no" };
}
