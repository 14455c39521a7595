import { lowDiskProblem } from "../disk/low-disk-messages.ts";

/** Every status of a node, in list order: the worst comes first. */
export const NODE_STATUSES = [
  "down",
  "suspect",
  "no driver",
  "disk full",
  "failing",
  "joining",
  "draining",
  "drained",
  "ready",
  "server only",
  "offline",
  "retired",
] as const;

export type NodeStatus = (typeof NODE_STATUSES)[number];

export type StatusWithCause = {
  readonly status: NodeStatus;
  /** Empty if there is nothing to add. It has no times, so it changes only with the node. */
  readonly cause: string;
};

/** What the leader has concluded from the attempts that failed on a node. */
export type FailureReport = {
  /** Empty if the node's failures are unremarkable. */
  readonly evidence: string;
  /** False if the evidence is only reported. */
  readonly isFailing: boolean;
  /** The groups of jobs that the node gets only as trials. */
  readonly scopes: readonly string[];
};

/** The fields of the API's `Node` that every release has. */
type NodeFields = {
  readonly roles: readonly string[];
  readonly liveness: string;
  readonly eligibility: string;
  readonly drivers: readonly string[];
  readonly lowDisk: boolean;
  readonly lowDiskCause?: string | undefined;
  readonly drain?: { readonly principal: string; readonly message: string } | undefined;
};

type NodeFacts = NodeFields & {
  readonly owner?: string | undefined;
  /** A server that does not respond to Raft, which is known long before a heartbeat is missed. */
  readonly isPeerDown?: boolean;
  /** Why it gets no jobs yet; empty once it has joined. */
  readonly joining?: string;
  readonly failures?: FailureReport | undefined;
};

/** The one definition of a node's status. A drain hides the problems that it may be meant for. */
export function nodeStatus(node: NodeFacts): StatusWithCause {
  const { roles, liveness, eligibility, joining = "", failures } = node;
  if (liveness !== "alive" || node.isPeerDown) return silentStatus(node);
  if (eligibility === "draining" || eligibility === "drained")
    return is(eligibility, drainCause(node));
  if (joining !== "") return is("joining", joining);
  if (node.lowDisk)
    return is("disk full", `${lowDiskProblem(node.lowDiskCause)}, so it accepts no new jobs`);
  if (!roles.includes("worker")) return is("server only");
  if (node.drivers.length === 0) return is("no driver", "no job can start; run nl doctor there");
  return is(failures?.isFailing ? "failing" : "ready", failures?.evidence);
}

function silentStatus(node: NodeFacts): StatusWithCause {
  const { roles, liveness, eligibility } = node;
  if (node.owner !== undefined) return is("offline", "its owner can start it with nl worker up");
  if (eligibility === "drained" && !roles.includes("server"))
    return is("retired", "it was drained and then stopped");
  if (liveness === "lost" || node.isPeerDown) return is("down", "the leader cannot reach it");
  return is("suspect", "its agent is not responding, so no job starts");
}

const is = (status: NodeStatus, cause = ""): StatusWithCause => ({ status, cause });

/** The status that a server has sent. If it is unknown to this client, the facts decide. */
export function statusOf(
  node: NodeFields & {
    readonly status?: string | undefined;
    readonly statusCause?: string | undefined;
  },
): StatusWithCause {
  const status = NODE_STATUSES.find((known) => known === node.status);
  return status === undefined ? nodeStatus(node) : { status, cause: node.statusCause ?? "" };
}

/** Whether the node's agent responds. */
export const isUp = (status: string): boolean =>
  !["down", "suspect", "offline", "retired"].includes(status);

/** A sentence about a node whose agent does not respond. Null for any other node. */
export function silenceOf(
  node: Parameters<typeof statusOf>[0] & { readonly id: string },
): string | null {
  const { status, cause } = statusOf(node);
  return isUp(status) ? null : [`${node.id} is ${status}`, cause].filter(Boolean).join(": ");
}

/** A failing node still starts other jobs, so released fields and series count it as ready. */
export const takesJobs = (status: string | undefined): boolean =>
  status === "ready" || status === "failing";

function drainCause({ drain }: NodeFields): string {
  if (drain === undefined) return "";
  const user = drain.principal.replace(/^user\//, "");
  return `requested by ${user}${drain.message === "" ? "" : `: ${drain.message}`}`;
}
