import { formatBytes } from "../../lib/text/format-bytes.ts";
import { packBlob } from "../../model/blobs/blob-id.ts";
import type { StoreSpace } from "../../model/blobs/blob-sync.ts";
import { OVER_LIMIT_DETAIL } from "../../model/blobs/omitted-artifacts.ts";
import { parseAttemptId, type UnixMillis } from "../../model/ids.ts";
import type { BlobRecord } from "../../state/blobs/blob.ts";
import type { ClusterView } from "../../state/cluster-state.ts";
import type { AttemptReport } from "../../state/command.ts";
import type { TrimStores } from "./trim-stores.ts";

/** Turns a success into a failure if no store can make space for its artifacts (ADR-0104). */
export function admitArtifacts(
  view: ClusterView,
  reports: readonly AttemptReport[],
  stores: TrimStores,
): readonly AttemptReport[] {
  const successes = reports.filter(
    ({ attemptId, exitCode, artifactBytes }) =>
      artifactBytes && exitCode === 0 && view.attempt(attemptId)?.state !== "exited",
  );
  if (successes.length === 0) return reports;
  const finishing = new Set(successes.map(({ attemptId }) => parseAttemptId(attemptId).jobId));
  const losses = [...Map.groupBy(successes, ({ nodeId }) => nodeId)].flatMap(([nodeId, own]) =>
    stores.unadmitted(
      nodeId,
      own.map((report) => filesOf(view, report)),
      finishing,
    ),
  );
  const lost = new Set(losses.map(({ attemptId }) => attemptId));
  return reports.map((report) =>
    report.exitCode === 0 && lost.has(report.attemptId)
      ? overLimit(report, stores.space(report.nodeId))
      : report,
  );
}

/** The record that the files have, or will have when they are sealed. */
const filesOf = (view: ClusterView, report: AttemptReport): BlobRecord =>
  view.blobs.of(report.attemptId, "files") ?? {
    id: packBlob(report.attemptId),
    content: "files",
    attemptId: report.attemptId,
    sizeBytes: report.artifactBytes ?? 0,
    holders: [report.nodeId],
    isTrimmed: false,
    sentAt: 0 as UnixMillis,
  };

function overLimit(
  report: AttemptReport,
  { limitBytes = 0, followsDisk }: StoreSpace,
): AttemptReport {
  const [size, limit] = [report.artifactBytes ?? 0, limitBytes].map(formatBytes);
  const note =
    `${report.nodeId} cannot free ${size} within its ${limit} (store-limit): ` +
    `${followsDisk ? "free disk space, set store-limit within the free space" : "raise it"}, or write to a volume`;
  const detail = [OVER_LIMIT_DETAIL, note, report.detail].filter((part) => part !== "").join("; ");
  return { ...report, exitCode: 1, isOverruled: true, detail };
}
