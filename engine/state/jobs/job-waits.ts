import { addToSet, removeFromSet } from "../../lib/collections/set-map.ts";
import type { JobId, NodeId, UnixMillis } from "../../model/ids.ts";
import { lacksItems } from "../../model/job-fields/items-from.ts";
import { awaitsApproval } from "../../model/jobs/approval.ts";
import { SortedChunks } from "../store/sorted-chunks.ts";
import type { StoredJob } from "../store/state-store.ts";
import { itemOf } from "./element-id.ts";
import { pendingDeadline } from "./pending-deadline.ts";
import { specOf } from "./spec-of.ts";

type Deadline = { readonly at: UnixMillis; readonly queueKey: number; readonly jobId: JobId };

/**
 * The jobs that wait for the leader, for a user's approval or for one node. Derived from job changes,
 * and not stored. Mutable; owned by the state store.
 */
export class JobWaits {
  readonly #forItems = new Set<JobId>();
  readonly #forApproval = new Set<JobId>();
  readonly #forNodes = new Map<NodeId, Set<JobId>>();
  readonly #deadlines = new SortedChunks<Deadline, Deadline>(
    (a, b) => a.at - b.at || a.queueKey - b.queueKey,
  );

  /** Arrays that have started and whose items have not been read. */
  get forItems(): ReadonlySet<JobId> {
    return this.#forItems;
  }

  get forApproval(): ReadonlySet<JobId> {
    return this.#forApproval;
  }

  /** The pending elements of `all_nodes` arrays, by their node. */
  get forNodes(): ReadonlyMap<NodeId, ReadonlySet<JobId>> {
    return this.#forNodes;
  }

  /** Jobs whose `pending_timeout` has passed, earliest first. */
  *overdue(now: UnixMillis): Generator<JobId> {
    for (const { at, jobId } of this.#deadlines) {
      if (at > now) return;
      yield jobId;
    }
  }

  /** `before` is null for a new job. */
  note(before: StoredJob | null, job: StoredJob): void {
    const [old, current] = [before && deadlineOf(before), deadlineOf(job)];
    if (old !== null) this.#deadlines.remove(old);
    if (current !== null) this.#deadlines.insert(current);
    if (awaitsApproval(job)) this.#forApproval.add(job.id);
    else this.#forApproval.delete(job.id);
    if (!job.spec.relates) return;
    const isArray = job.state === "running" && job.run?.attempt === 0;
    const { array } = specOf(job.spec);
    if (isArray && lacksItems(array)) this.#forItems.add(job.id);
    else this.#forItems.delete(job.id);
    const nodeId = array?.allNodes ? itemOf(job, array) : undefined;
    if (nodeId !== undefined) this.#noteOnNode(nodeId as NodeId, job);
  }

  #noteOnNode(nodeId: NodeId, { id, state }: StoredJob): void {
    if (state === "pending") addToSet(this.#forNodes, nodeId, id);
    else removeFromSet(this.#forNodes, nodeId, id);
  }
}

function deadlineOf(job: StoredJob): Deadline | null {
  const at = pendingDeadline(job);
  return at === null ? null : { at, queueKey: job.queueKey, jobId: job.id };
}
