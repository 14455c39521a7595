import { jobOfBlob } from "../../leader/blobs/holdings.ts";
import { readStore, type StoreInput } from "../../leader/blobs/read-store.ts";
import type { KeepReview } from "../../leader/schedule-calls.ts";
import { formatBytes } from "../../lib/text/format-bytes.ts";
import { keptBytes, protectedBytes } from "../../model/disk/kept-order.ts";
import { schedulesAtRisk } from "../../model/disk/plan-store.ts";
import type { StoreLimit } from "../../model/disk/store-items.ts";
import type { NodeId } from "../../model/ids.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import type { KeepNote } from "../../state/blobs/keep-note.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import { healthOf } from "../state/alerts/schedule-health.ts";
import { newestFiles, runDates } from "./keep-notes.ts";

/** A risk that continues is recorded again after this time, so that its alert does not end. */
const RENEWAL_MILLIS = 6 * 3_600_000;
/** Limit on the risks in one entry. The next review continues. */
const RISKS_MAX = 100;

export function reviewKeptData(input: StoreInput & StoreLimit): KeepReview {
  const { view, now, holdings, limitBytes } = input;
  const store = readStore(input);
  const usedBytes = keptBytes(store);
  const detail =
    `keep is at risk: kept runs use ${formatBytes(usedBytes)} of ${formatBytes(limitBytes)} ` +
    `on ${holdings.holder}; ${remedy(input.followsDisk)}`;
  const isDue = (name: string): boolean =>
    !hasKeepAlert(view, name) ||
    now - (healthOf(view, name, now).keepAtRiskAt ?? 0) >= RENEWAL_MILLIS;
  const names = schedulesAtRisk(input, store).filter(isDue).slice(0, RISKS_MAX);
  return {
    isCrowded: usedBytes > protectedBytes(limitBytes),
    notes: names.map((schedule) => ({ schedule, detail, lostIds: [] })),
  };
}

export const hasKeepAlert = (view: ClusterView, name: string): boolean =>
  healthOf(view, name, view.appliedAt).alerts.some(({ kind }) => kind === "keep");

/** For the schedules whose kept data a node is about to delete. */
export function notesOnTrimming(
  view: ClusterView,
  { holder, followsDisk }: { readonly holder: NodeId; readonly followsDisk: boolean },
  kept: readonly BlobRecord[],
): readonly KeepNote[] {
  const bySchedule = Map.groupBy(kept, (blob) => jobOfBlob(view, blob)?.scheduled?.schedule ?? "");
  return [...bySchedule].map(([schedule, blobs]) => {
    const files = blobs.filter(({ content }) => content === "files");
    const [what, named] = files.length > 0 ? ["the files", files] : ["output", blobs];
    const jobs = named.flatMap((blob) => jobOfBlob(view, blob) ?? []);
    const { clause, ...urgency } = newestFiles(view, files.length > 0 ? jobs : []);
    const detail = `keep was not met: ${holder} deleted ${what} of ${runDates(jobs)}${clause}; ${remedy(followsDisk)}`;
    return { schedule, detail, lostIds: blobs.map(({ id }) => id), ...urgency };
  });
}

const remedy = (followsDisk: boolean): string =>
  `lower keep, ${followsDisk ? "free disk space" : "raise store-limit within the free disk space,"} or add object storage`;
