import { type BlobId, type Holder, OBJECT_STORE } from "../../../engine/model/blobs/blob-id.ts";
import { type NodeId, parseAttemptId } from "../../../engine/model/ids.ts";
import { SCHEDULE } from "../../../engine/schedules/state/schedule.ts";
import { BLOB, type BlobRecord } from "../../../engine/state/blobs/blob.ts";
import { isObjectStoreWritable, objectStoreOf } from "../../../engine/state/blobs/object-store.ts";
import type { ClusterView, NodeRecord } from "../../../engine/state/cluster-state.ts";
import type { Disks } from "../checkers/store/copies-survive.ts";
import { SITE_LABEL } from "../machines/site.ts";
import { hasFinished, type JobHistory, type PastJob } from "./job-history.ts";

export type Copy = {
  readonly blob: BlobRecord;
  /** Empty for an upload. */
  readonly owner: string;
  /** When its job ended; null for an upload, or if that is not known yet. */
  readonly writtenAt: number | null;
  /** `maybe` where reruns or failures leave it open which files a job will receive. */
  readonly need: "none" | "maybe" | "sure";
  /** The other nodes that have it, respond and are not draining. Where copies spread, their machines. */
  readonly otherNodes: number;
  readonly isInBucket: boolean;
  /** Its schedule has `keep`, which in the simulator covers every run. */
  readonly isKept: boolean;
};

/** What one node stores at one moment, and where else its data could be kept. */
export type StoreContents = {
  /** In the order in which they were recorded. */
  readonly copies: readonly Copy[];
  readonly limitBytes: number;
  /** The size of the blobs that the node is reporting, which are not among `copies` yet. */
  readonly reportedBytes: number;
  readonly isDraining: boolean;
  readonly hasBucket: boolean;
  readonly hasWorkingBucket: boolean;
  /** Another server that responds, is not draining, and has space for anything. */
  readonly spaciousServer: NodeId | undefined;
};

export type Moment = {
  readonly view: ClusterView;
  readonly disks: Disks;
  readonly history: JobHistory;
  readonly suspects: ReadonlySet<NodeId>;
};

const SPACIOUS_BYTES = 2 ** 29;

/** `also` names blobs that count as stored, although their records do not list the node. O(blobs) */
export function storeContents(
  { view, disks, history, suspects }: Moment,
  nodeId: NodeId,
  also: ReadonlyMap<BlobId, number>,
): StoreContents {
  const staying = [...view.nodes.values()].filter(
    ({ id, liveness, drain }) =>
      id !== nodeId && liveness === "alive" && !drain && !suspects.has(id),
  );
  const waiting = history.all().filter((job) => !hasFinished(job));
  const awaited = waiting.flatMap((job) => history.producers(job));
  const needs = { awaited, history, view };
  const records = view.records(BLOB);
  const copies = [...records.values()]
    .filter(({ id, holders }) => holders.includes(nodeId) || also.has(id))
    .map((blob): Copy => {
      const job = blob.attemptId ? history.get(parseAttemptId(blob.attemptId).jobId) : undefined;
      return {
        blob,
        owner: job?.owner ?? "",
        writtenAt: (blob.attemptId && view.attempt(blob.attemptId)?.finishedAt) || null,
        need: job === undefined ? "maybe" : needFor(blob, job, needs),
        otherNodes: countCopies(
          view,
          staying.filter(({ id }) => blob.holders.includes(id)),
        ),
        isInBucket: blob.holders.includes(OBJECT_STORE),
        isKept: job !== undefined && hasKeep(view, job),
      };
    });
  const spareBytes = (holder: Holder): number =>
    (disks.get(holder)?.limitBytes ?? 0) - (disks.get(holder)?.usedBytes ?? 0);
  const servers = staying.filter(({ roles }) => roles.includes("server"));
  return {
    copies,
    limitBytes: disks.get(nodeId)?.limitBytes ?? 0,
    reportedBytes: also
      .entries()
      .reduce((sum, [id, bytes]) => sum + (records.has(id) ? 0 : bytes), 0),
    isDraining: view.nodes.get(nodeId)?.drain !== null,
    hasBucket: objectStoreOf(view) !== undefined,
    hasWorkingBucket: hasWorkingBucket(view),
    spaciousServer: servers.find(({ id }) => spareBytes(id) > SPACIOUS_BYTES)?.id,
  };
}

/** For the trace. */
export function describeContents({ copies, limitBytes, reportedBytes }: StoreContents): string {
  const lines = copies.map(({ blob: { id, sizeBytes, content, holders }, owner, need }) => {
    return `  ${id}: ${sizeBytes} bytes of ${content} of ${owner} on ${holders}, need: ${need}`;
  });
  return [`a store of ${limitBytes} bytes has ${reportedBytes} new bytes and`, ...lines].join("\n");
}

function countCopies(view: ClusterView, holders: readonly NodeRecord[]): number {
  const machineCount = (nodes: readonly NodeRecord[]): number =>
    new Set(nodes.map(({ id, labels }) => labels[SITE_LABEL] ?? id)).size;
  const servers = [...view.nodes.values()].filter(({ roles }) => roles.includes("server"));
  const isSpread = machineCount(servers) > 1;
  return isSpread ? machineCount(holders) : holders.length;
}

function needFor(
  { content }: BlobRecord,
  job: PastJob,
  {
    awaited,
    history,
    view,
  }: Pick<Moment, "history" | "view"> & { readonly awaited: readonly PastJob[] },
): Copy["need"] {
  const related = awaited.filter(({ firstRun }) => firstRun === job.firstRun);
  if (content !== "files" || related.length === 0) return "none";
  const run = job.element?.array ?? job.id;
  const isRequired = related.some(({ id, state }) => id === run && state === "completed");
  const isReplaced = history
    .all()
    .some(({ id, firstRun, element }) => firstRun === job.firstRun && !element && id !== run);
  return isRequired && !isReplaced && view.jobs.has(run) ? "sure" : "maybe";
}

function hasKeep(view: ClusterView, { id }: PastJob): boolean {
  const name = view.jobs.get(id)?.scheduled?.schedule ?? "";
  return view.records(SCHEDULE).get(name)?.keepRuns !== undefined;
}

function hasWorkingBucket(view: ClusterView): boolean {
  const bucket = objectStoreOf(view);
  return isObjectStoreWritable(view) && bucket?.error === "" && bucket.formerLocations.length === 0;
}
