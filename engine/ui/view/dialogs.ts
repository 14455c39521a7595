import type { FlowInfo, Job, Schedule } from "../../client/client.ts";
import { awaitsApproval } from "../../model/jobs/approval.ts";
import { hasVote } from "../../model/node/peer-role.ts";
import { pauseText } from "../../model/notes/pause-text.ts";
import { counted, formatCount } from "./format.ts";
import { approvalText, jobTitle } from "./job-rows.ts";
import type { Model } from "./model.ts";
import { isSingleServer, isUp } from "./peer-rows.ts";
import { continuedRuns } from "./runs/continued-runs.ts";
import type { Dialog, Effect, OpenFlow } from "./ui-state.ts";

/** Number of job IDs that fit in a dialog's command line. */
const LISTED_IDS_MAX = 3;

const isFinished = ({ finishedAt }: Job): boolean => finishedAt > 0;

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
  return jobsDialog("cancel", live, facts);
}

/** Whether the rerun of this row is that of `--failed`, which keeps the completed elements. */
export const keepsElements = ({ state, elements }: Pick<Job, "state" | "elements">): boolean =>
  state !== "completed" && (elements?.completed ?? 0) > 0;

/** The confirmation dialog for rerunning jobs, or a message if none can be rerun. */
export function rerunDialog(jobs: readonly Job[]): Dialog | string | null {
  const over = jobs.filter(isFinished);
  const [first] = jobs;
  const [one] = over;
  if (first === undefined) return null;
  if (one === undefined) {
    return jobs.length === 1 ? `${first.id} has not finished` : "none of these jobs has finished";
  }
  const left = jobs.length - over.length;
  const dialog = jobsDialog("rerun", over, [
    over.length === 1 ? jobTitle(one) : "each job reruns with a new ID",
    ...(over.some(keepsElements) ? ["completed elements do not run again"] : []),
    ...(left === 0 ? [] : [`${formatCount(left)} unfinished: not affected`]),
  ]);
  return over.every(keepsElements) ? { ...dialog, cli: `${dialog.cli} --failed` } : dialog;
}

/** Like `rerunDialog`, but it continues the run of a step that did not complete or is out of date. */
export function repairDialog(jobs: readonly Job[], open: OpenFlow | null): Dialog | string | null {
  const alone = rerunDialog(jobs);
  if (alone === null || typeof alone === "string") return alone;
  const isOutOfDate =
    jobs.length === 1 && open?.steps.some((step) => step.job?.id === jobs[0]?.id && step.outOfDate);
  const continuing =
    isOutOfDate && open ? resumeDialog(open.info.id) : continueDialog(jobs.filter(isFinished));
  if (continuing === null) return alone;
  const withKey = (dialog: Dialog, text: string): Dialog => ({
    ...dialog,
    facts: [...dialog.facts, `press o to ${text}`],
  });
  return {
    ...withKey(continuing, `rerun only the selected job${jobs.length === 1 ? "" : "s"}`),
    other: withKey(alone, "also run the later steps"),
  };
}

/** Null if no run is to be continued. */
export function continueDialog(finished: readonly Job[]): Dialog | null {
  const { flowIds, others } = continuedRuns(finished);
  const [first] = flowIds;
  if (first === undefined) return null;
  const one = resumeDialog(first);
  if (flowIds.length === 1 && others.length === 0) return one;
  const rest = others.length === 0 ? "" : `, and rerun ${counted(others.length, "job")}`;
  const effect = { kind: "rerun", flowIds, jobIds: others.map(({ id }) => id) } as const;
  const title = `Continue ${counted(flowIds.length, "run")}${rest}?`;
  return confirmDialog(title, `${one.cli}; …`, effect, one.facts);
}

export function resumeFlowDialog(flow: FlowInfo | undefined): Dialog | string | null {
  if (flow === undefined) return null;
  if (flow.state === "running") return `${flow.id} has not finished`;
  const isDone = flow.state === "completed" && !flow.outOfDateSteps;
  return isDone ? `${flow.id} has completed` : resumeDialog(flow.id);
}

const resumeDialog = (flowId: string): Dialog =>
  confirmDialog(
    `Continue the run ${flowId}?`,
    `nl flow rerun --failed ${flowId}`,
    { kind: "resume-flow", flowId },
    ["unsuccessful and out-of-date steps run again,", "then the steps after them"],
  );

/** The confirmation dialog for removing jobs from the dead-letter queue. */
export const dropDialog = (jobs: readonly Job[]): Dialog | null =>
  jobs.length === 0
    ? null
    : jobsDialog("drop", jobs, ["removed from the dead-letter queue, not deleted"]);

/** Decides one job at a time, so that the dialog can show its question. */
export function approvalDialog(kind: "approve" | "reject", jobs: readonly Job[]): Dialog | string {
  const [job, ...others] = jobs;
  if (job === undefined || others.length > 0 || !awaitsApproval(job)) {
    return "select one job that needs approval";
  }
  return jobsDialog(kind, jobs, [
    `${jobTitle(job)}: ${approvalText(job)}`,
    `the job ${kind === "approve" ? "starts" : "is cancelled"}; the audit log names you`,
  ]);
}

const VERBS = {
  cancel: "Cancel",
  rerun: "Rerun",
  drop: "Drop",
  approve: "Approve",
  reject: "Reject",
} as const;

function jobsDialog(
  kind: keyof typeof VERBS,
  jobs: readonly Job[],
  facts: readonly string[],
): Dialog {
  const jobIds = jobs.map(({ id }) => id);
  const listed = jobIds.slice(0, LISTED_IDS_MAX).join(" ");
  const cli = `nl ${kind === "drop" ? "dlq drop" : kind} ${listed}${jobIds.length > LISTED_IDS_MAX ? " …" : ""}`;
  const what = jobs.length === 1 ? listed : `${formatCount(jobs.length)} jobs`;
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

function confirmDialog(
  title: string,
  cli: string,
  effect: Effect,
  facts: readonly string[],
): Dialog {
  return { title, facts, cli, effect, focus: "no" };
}
