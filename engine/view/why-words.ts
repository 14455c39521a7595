import type { Job, Node } from "../client/client.ts";
import { cleanLine } from "../lib/clean-text.ts";
import { nameOf } from "./job-rows.ts";

type Known = {
  readonly nodes: ReadonlyMap<string, Node>;
  readonly jobs: ReadonlyMap<string, Job>;
};

/** Of a pending job, beside `queued`. */
const REASONS: Readonly<Record<string, string>> = {
  backoff: "waiting to retry",
  held: "held: start with nl release",
};

/**
 * Why a job waits, or what went wrong, in a few words. The leader alone knows all that is in the way:
 * its sentence stands where one job is looked at, and here where it is known.
 */
export function whyOf(job: Job, { nodes, jobs }: Known): string {
  if (job.detail !== "") return cleanLine(job.detail);
  if (job.state !== "pending") return cleanLine(job.waitingFor);
  if (job.reason === "blocked") return blockedBy(job, jobs);
  if (job.waitingFor !== "") return cleanLine(job.waitingFor);
  return REASONS[job.reason] ?? inTheWay(job, nodes);
}

/** The jobs that it comes after, as far as they are not over; else whoever has its key. */
function blockedBy({ spec }: Job, jobs: ReadonlyMap<string, Job>): string {
  const before = (spec?.after ?? []).flatMap(({ job }) => jobs.get(job) ?? []);
  const open = before.filter(({ finishedAt }) => finishedAt === 0);
  if (open.length > 0) return `waiting for ${open.map(nameOf).join(", ")}`;
  const key = spec?.concurrency?.key ?? "";
  return key === "" ? "waiting for other jobs" : `waiting for key ${cleanLine(key)}`;
}

/** Whatever the queue is like, these nodes cannot take it. */
function inTheWay({ spec }: Job, nodes: ReadonlyMap<string, Node>): string {
  const workers = [...nodes.values()].filter(({ slots }) => slots > 0);
  const ready = workers.filter(isReady);
  if (workers.length === 0 || spec === undefined) return "";
  if (ready.length === 0) return "no node is accepting jobs";
  const fits = (node: Node): boolean =>
    node.cpuMillis >= spec.cpuMillis &&
    node.memoryBytes >= spec.memoryBytes &&
    spec.require.every((label) => hasLabel(node, label));
  const missing = spec.require.find((label) => !workers.some((node) => hasLabel(node, label)));
  if (missing !== undefined) return `waiting for a node with label ${cleanLine(missing)}`;
  if (ready.some(fits)) return "queued";
  return workers.some(fits) ? "no matching node is accepting jobs" : "does not fit on any node";
}

/** `KEY=VALUE`, or `KEY` with whatever value; every node has its name as `node`. */
function hasLabel({ id, labels }: Node, label: string): boolean {
  const [key = "", ...value] = label.split("=");
  const own = key === "node" ? id : labels[key];
  return own !== undefined && (value.length === 0 || own === value.join("="));
}

const isReady = ({ liveness, eligibility }: Node): boolean =>
  liveness !== "lost" && (eligibility === "" || eligibility === "ready");
