import type { DataLocation, JobData } from "../../../proto/gen/nl/v1/jobs.ts";
import { OBJECT_STORE, SEALED_CONTENTS } from "../../model/blobs/blob-id.ts";
import { holdersOf } from "../../scheduler/inputs/blob-holders.ts";
import { BLOB, type BlobRecord } from "../../state/blobs/blob.ts";
import type { ClusterView, Job } from "../../state/cluster-state.ts";
import { blobsOfRecord } from "../../state/uploads/pinned-uploads.ts";
import { archivesOf } from "../../state/uploads/upload-list.ts";

/** Where a job's data is, for `nl inspect`. It names no hashes. */
export function dataLocations(job: Job, view: ClusterView): JobData | undefined {
  const locate = (blob: BlobRecord | undefined, attempt: number): DataLocation | [] => {
    if (blob === undefined || blob.sizeBytes === 0) return [];
    const holders = holdersOf(view, blob).map((one) =>
      one === OBJECT_STORE ? "object-store" : one,
    );
    const { content, sizeBytes, isTrimmed: trimmed } = blob;
    return { content, attempt, sizeBytes, holders, trimmed };
  };
  const uploads = job.spec.hasUploads ? blobsOfRecord(job.spec) : [];
  const locations = [
    ...uploads.flatMap((hash) =>
      merged(archivesOf(view, hash).flatMap((id) => locate(view.records(BLOB).get(id), 0))),
    ),
    ...view
      .attemptsOf(job.id)
      .flatMap(({ id, number }) =>
        SEALED_CONTENTS.flatMap((content) => locate(view.blobs.of(id, content), number)),
      ),
  ];
  return locations.length === 0 ? undefined : { locations };
}

/** The archives of an upload that have the same holders are one location. */
function merged(archives: readonly DataLocation[]): readonly DataLocation[] {
  const groups = Map.groupBy(
    archives,
    ({ holders, trimmed }) => `${holders.toSorted()} ${trimmed}`,
  );
  return [...groups.values()].map((group) => ({
    ...(group[0] as DataLocation),
    sizeBytes: group.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
  }));
}
