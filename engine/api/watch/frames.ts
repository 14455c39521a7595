import { type ClusterEvent, WatchDelta, WatchFrame } from "../../../proto/gen/nl/v1/watch.ts";
import type { JobId, NodeId } from "../../model/ids.ts";
import type { NodeContact } from "../../platform/leader-calls.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import type { Fact } from "../../state/fact.ts";
import {
  jobMessage,
  jobSummaryMessage,
  withoutCommand,
  withoutQuotes,
  withoutSecrets,
} from "../jobs/job-message.ts";
import { nodeMessage } from "../nodes/node-message.ts";
import { usedBy } from "../usage/used-by.ts";
import type { Change } from "./change-ring.ts";
import type { PendingChanges } from "./pending-changes.ts";
import { formatRevision, parseRevision, type Revision } from "./revision.ts";
import type { SentStatuses } from "./sent-statuses.ts";
import type { WatchedRuns } from "./watched-runs.ts";

/** Rows of one frame: about 150 KB at most. */
export const FRAME_ROWS_MAX = 500;

/** A frame that goes to many readers and is encoded once. */
export class SharedFrame {
  readonly message: WatchFrame;
  #bytes: Buffer | null = null;

  constructor(kind: WatchFrame["kind"], revision: Revision | null = null) {
    this.message = { revision: revision === null ? "" : formatRevision(revision), kind };
  }

  get bytes(): Buffer {
    this.#bytes ??= Buffer.from(WatchFrame.encode(this.message).finish());
    return this.#bytes;
  }
}

/** Where rows come from. */
export type RowSource = {
  readonly view: ClusterView;
  readonly contacts: ReadonlyMap<NodeId, NodeContact>;
  readonly runs: WatchedRuns;
  /** True if rows include attempts and the full spec, except values restricted to some readers. */
  readonly isDetailed: boolean;
  readonly waitingFor: (jobId: JobId) => string;
  /** Whether the readers may see the command and the items of a job. */
  readonly maySee: (job: Job) => boolean;
  readonly sent?: SentStatuses;
};

export function jobRow(source: RowSource, job: Job): WatchDelta["jobs"][number] {
  const row = rowWithCommand(source, job);
  return source.maySee(job) ? row : withoutCommand(row);
}

function rowWithCommand(source: RowSource, job: Job): WatchDelta["jobs"][number] {
  if (!source.isDetailed) {
    return withoutQuotes({
      ...jobSummaryMessage(job, source.view),
      ...source.runs.fields(job),
      used: usedBy(job, source.view),
    });
  }
  const isWaiting = job.state === "pending" || job.state === "assigned";
  const waitingFor = isWaiting ? source.waitingFor(job.id) : "";
  return withoutSecrets({
    ...jobMessage(job, source.view, waitingFor),
    ...source.runs.fields(job),
  });
}

export function nodeRow(
  source: RowSource,
  nodeId: NodeId,
): WatchDelta["nodes"][number] | undefined {
  const node = source.view.nodes.get(nodeId);
  const row = node && nodeMessage(node, source.view, source.contacts.get(nodeId));
  if (row !== undefined) source.sent?.onSent(row);
  return row;
}

/**
 * Encodes changes as delta frames, each row in its current state. A reader that received only some
 * of the rows must resume before all of them, so row frames have no revision. Event frames come
 * last and carry the revision of their last event, so that no event is repeated.
 */
export function deltaFrames(source: RowSource, pending: PendingChanges): readonly SharedFrame[] {
  const deltas: WatchDelta[] = [];
  let delta = WatchDelta.create();
  let remaining = 0;
  const deltaWithCapacity = (): WatchDelta => {
    if (remaining === 0) {
      delta = WatchDelta.create();
      deltas.push(delta);
      remaining = FRAME_ROWS_MAX;
    }
    remaining -= 1;
    return delta;
  };
  for (const nodeId of pending.nodes) {
    const row = nodeRow(source, nodeId);
    if (row !== undefined) deltaWithCapacity().nodes.push(row);
    else deltaWithCapacity().removedNodes.push(nodeId);
  }
  for (const jobId of source.runs.withAffected(pending.jobs)) {
    const job = source.view.jobs.get(jobId);
    if (job === undefined) deltaWithCapacity().removedJobs.push(jobId);
    else if (source.runs.includes(job)) deltaWithCapacity().jobs.push(jobRow(source, job));
  }
  for (const change of pending.events) deltaWithCapacity().events.push(eventMessage(change));
  return deltas.map((value, i) => {
    const isLast = i === deltas.length - 1;
    const seen = isLast ? pending.revision : parseRevision(value.events.at(-1)?.revision ?? "");
    return new SharedFrame({ $case: "delta", value }, seen);
  });
}

function eventMessage(change: Change): ClusterEvent {
  return { revision: formatRevision(change.fact), at: change.at, ...described(change.fact) };
}

function described(fact: Fact): Pick<ClusterEvent, "subject" | "id" | "what" | "severity"> {
  switch (fact.kind) {
    case "job-changed":
      return about("job", fact.jobId, fact.state, fact.state === "failed" ? "warn" : "info");
    case "job-removed":
      return about("job", fact.jobId, "removed", "info");
    case "attempt-changed": {
      const severity = fact.state === "lost" ? "warn" : "info";
      return about("attempt", fact.attemptId, `${fact.state} on ${fact.nodeId}`, severity);
    }
    case "attempt-recalled":
      return about("attempt", fact.attemptId, `recalled from ${fact.nodeId}`, "info");
    case "node-changed":
      return about("node", fact.nodeId, "changed", "info");
    case "node-removed":
      return about("node", fact.nodeId, "left the cluster", "info");
    case "members-changed": {
      const learners = fact.learners.length === 0 ? "" : `, learners ${fact.learners.join(" ")}`;
      return about("raft", "", `members: voters ${fact.voters.join(" ")}${learners}`, "info");
    }
    case "join-token-changed":
      return about("cluster", fact.tokenId, "join token changed", "info");
    case "record-changed":
      return about(fact.recordKind, fact.id, "changed", "info");
    case "feature-level-raised":
      return about("cluster", "", `feature level ${fact.featureLevel}`, "info");
    case "stale-ignored":
      return about("attempt", fact.attemptId, "a late report was ignored", "info");
  }
}

const about = (subject: string, id: string, what: string, severity: string) => ({
  subject,
  id,
  what,
  severity,
});
