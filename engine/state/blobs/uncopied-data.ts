import { type Holder, OBJECT_STORE } from "../../model/blobs/blob-id.ts";
import { type NodeId, parseAttemptId } from "../../model/ids.ts";
import type { ClusterView, NodeRecord } from "../cluster-state.ts";
import { summarize } from "../log-command.ts";
import { BLOB, type BlobRecord, UNSEALED, type Unsealed } from "./blob.ts";
import { evacuationOf } from "./evacuation.ts";

/**
 * What a completed drain has left only on its node, in words; empty = nothing. The drain of a lost
 * node has no record, because it resumes if the node returns.
 */
export function uncopiedData(view: ClusterView, node: NodeRecord): string {
  const evacuation = evacuationOf(view, node);
  if (evacuation !== undefined) return evacuation.remaining;
  return node.drain !== null && node.liveness === "lost" ? dataOnlyOn(view, node.id) : "";
}

/** What a node that is lost or has left has and no available holder has, in words. */
export function dataOnlyOn(view: ClusterView, nodeId: NodeId): string {
  const isAvailable = (holder: Holder): boolean =>
    holder === OBJECT_STORE || view.nodes.get(holder)?.liveness === "alive";
  const alone = Iterator.from(view.records(BLOB).values()).filter(
    ({ holders }) => holders.includes(nodeId) && !holders.some(isAvailable),
  );
  return describeData([...alone], unsealedOn(view, nodeId));
}

export const unsealedOn = (view: ClusterView, id: NodeId): readonly Unsealed[] =>
  [...view.records(UNSEALED).values()].filter(({ nodeId }) => nodeId === id);

/** "the output and files of 5 jobs (a, b, c and 2 more), and 1 upload", newest first. */
export function describeData(blobs: readonly BlobRecord[], unsealed: readonly Unsealed[]): string {
  const attempts = [...blobs.flatMap(({ attemptId }) => attemptId || []), ...unsealed.map(idOf)];
  const jobs = [...new Set(attempts.map((id) => parseAttemptId(id).jobId))].reverse();
  const uploads = blobs.filter(({ content }) => content === "upload").length;
  const jobDataText = `the output and files of ${counted(jobs.length, "job")} (${summarize(jobs, String)})`;
  return [jobs.length > 0 ? jobDataText : [], uploads > 0 ? counted(uploads, "upload") : []]
    .flat()
    .join(", and ");
}

const idOf = ({ id }: Unsealed) => id;
const counted = (count: number, noun: string): string =>
  `${count} ${noun}${count === 1 ? "" : "s"}`;
