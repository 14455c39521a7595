import type { Job, Node } from "../../client/client.ts";
import { cleanLine } from "../../lib/text/clean-text.ts";
import { awaitsApproval } from "../../model/jobs/approval.ts";
import { statusOf } from "../../model/node/node-status.ts";
import { cancellerText } from "../../model/notes/job-notes.ts";
import { overdueText } from "./attention.ts";
import { approvalText, jobTitle } from "./job-rows.ts";
import type { Polled } from "./model.ts";

export type Known = {
  readonly nodes: ReadonlyMap<string, Node>;
  readonly jobs: ReadonlyMap<string, Job>;
  readonly polled?: Polled;
};

/** Text for the reasons of a pending job, other than `queued`. */
const REASONS: Readonly<Record<string, string>> = {
  backoff: "waiting to retry",
  held: "held: start with nl release",
};

/**
 * A short wait reason or error. Only the leader knows the full reason: it is always available for a
 * single job and for the start of the queue, and is used here when present.
 */
export function waitReason(job: Job, { nodes, jobs, polled }: Known): string {
  if (job.cancelledBy) return cleanLine(cancellerText(job));
  if (job.detail !== "") return ownDetail(job);
  if (job.state !== "pending") {
    return cleanLine(job.waitingFor) || overdueText(job, polled?.overview ?? null);
  }
  if (job.reason === "blocked")
    return awaitsApproval(job) ? approvalText(job) : blockedBy(job, jobs);
  if (job.waitingFor !== "") return cleanLine(job.waitingFor);
  const reported = cleanLine(polled?.queueReasons.get(job.id) ?? "");
  return REASONS[job.reason] ?? (reported || inTheWay(job, nodes));
}

/** The state of an array already has its counts, and those include reruns. */
const ownDetail = (job: Job): string =>
  job.elements && /^\d+ failed of \d+$/.test(job.detail) ? "" : cleanLine(detailText(job));

/** What went wrong. The exit code comes first, because a detail may only be its consequence. */
export const detailText = ({ detail, reason, exitCode }: Job): string =>
  reason === "exit-code" && detail !== "" ? `exit code ${exitCode}; ${detail}` : detail;

/** Names the job's unfinished dependencies, or else its concurrency key. */
function blockedBy({ spec }: Job, jobs: ReadonlyMap<string, Job>): string {
  const before = (spec?.after ?? []).flatMap(({ job }) => jobs.get(job) ?? []);
  const open = before.filter(({ finishedAt }) => finishedAt === 0);
  if (open.length > 0) return `waiting for ${open.map(jobTitle).join(", ")}`;
  const key = spec?.concurrency?.key ?? "";
  return key === "" ? "waiting for other jobs" : `waiting for key ${cleanLine(key)}`;
}

/** Explains why no node can run the job, regardless of the queue. */
function inTheWay({ spec, principal }: Job, nodes: ReadonlyMap<string, Node>): string {
  const workers = [...nodes.values()].filter(
    ({ slots, owner }) => slots > 0 && (!owner || (owner === principal && spec?.here)),
  );
  const ready = workers.filter(isReady);
  if (workers.length === 0 || spec === undefined) return "";
  if (ready.length === 0) return "no node is accepting jobs";
  const fits = (node: Node): boolean =>
    node.cpuMillis >= spec.cpuMillis &&
    node.memoryBytes >= spec.memoryBytes &&
    spec.require.every((label) => hasLabel(node, label));
  const missing = spec.require.find((label) => !workers.some((node) => hasLabel(node, label)));
  if (missing !== undefined) return `waiting for a node with label ${cleanLine(missing)}`;
  if (ready.some(fits)) return spec.gpus ? "waiting for GPUs" : "queued";
  return workers.some(fits) ? "no matching node is accepting jobs" : "does not fit on any node";
}

/** Matches `KEY=VALUE`, or `KEY` with any value. Every node has its ID as the label `node`. */
function hasLabel({ id, labels }: Node, label: string): boolean {
  const [key = "", ...value] = label.split("=");
  const own = key === "node" ? id : labels[key];
  return own !== undefined && (value.length === 0 || own === value.join("="));
}

/** A failing node still accepts most jobs. */
const isReady = (node: Node): boolean => ["ready", "failing"].includes(statusOf(node).status);
