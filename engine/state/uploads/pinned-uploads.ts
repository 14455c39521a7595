import { type BlobId, uploadBlob } from "../../model/blobs/blob-id.ts";
import { specBlobs } from "../../model/job-fields/spec-blobs.ts";
import type { ClusterView, SpecRecord } from "../cluster-state.ts";
import { isJobFinished } from "../jobs/attempts/attempt-lifecycle.ts";
import { decodeSpec } from "../jobs/spec-codec.ts";
import { hasField } from "../jobs/spec-wire-fields.ts";
import type { ScheduleOutline } from "../schedule-queries.ts";
import { TEMPLATE } from "../templates/template.ts";

const IN_DEFINITION = /"(?:upload|items_hash)"\s*:\s*"([0-9a-f]{64})"/g;

const NONE: readonly string[] = [];

/** `specBlobs` of canonical spec bytes. Most specs have no blob, and are not decoded. */
export function blobsOf(spec: Uint8Array): readonly string[] {
  if (!hasField(spec, "upload") && !hasField(spec, "array")) return NONE;
  // Copied, because decoding attaches an ArrayBuffer to the bytes that would outlive the result.
  const decoded = decodeSpec(new Uint8Array(spec));
  return decoded.ok ? specBlobs(decoded.value) : NONE;
}

const known = new WeakMap<SpecRecord, readonly string[]>();

/** Like `blobsOf`, for scans over all jobs: equal specs share one record. */
export const blobsOfRecord = (spec: SpecRecord): readonly string[] =>
  known.getOrInsertComputed(spec, () => blobsOf(spec.bytes));

/** The uploads that a job with this spec refers to: its directory, and the items of its array. */
export const uploadsOfRecord = (spec: SpecRecord): readonly BlobId[] =>
  blobsOfRecord(spec).map(uploadBlob);

export const uploadsOfTemplate = (definition: string): readonly string[] =>
  [...definition.matchAll(IN_DEFINITION)].map(([, hash = ""]) => hash);

export const templateUploads = (view: ClusterView): readonly string[] =>
  [...view.records(TEMPLATE).values()].flatMap(({ definition }) => uploadsOfTemplate(definition));

/** The uploads that schedules and templates reference. A job may need them at any time. */
export function definedUploads(view: ClusterView): Set<string> {
  const hashes = new Set(specsOf([...view.upward.schedules(view).values()]).flatMap(blobsOf));
  for (const hash of templateUploads(view)) hashes.add(hash);
  return hashes;
}

/** The uploads that do not expire: also those that an undo may bring back. */
export function pinnedUploads(
  view: ClusterView,
  now: number = view.appliedAt,
): ReadonlySet<string> {
  const earlier = specsOf(view.upward.recentDefinitions(view, now));
  return definedUploads(view).union(new Set(earlier.flatMap(blobsOf)));
}

/** The uploads without which a schedule, a template or an unfinished job fails. */
export function neededUploads(view: ClusterView): ReadonlySet<string> {
  const hashes = definedUploads(view);
  for (const job of view.jobs.values()) {
    if (!isJobFinished(job)) for (const hash of blobsOfRecord(job.spec)) hashes.add(hash);
  }
  return hashes;
}

const specsOf = (definitions: readonly ScheduleOutline[]): readonly Uint8Array[] =>
  definitions.flatMap(({ jobs }) => jobs.map(({ spec }) => spec));
